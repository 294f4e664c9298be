using System.Text.Json;

namespace Coordination.Workers;

/// <summary>A question for <see cref="AgentContext.AskPersonAsync{T}"/>.</summary>
/// <typeparam name="T">The answer.</typeparam>
/// <param name="text">For a person to read, 1 to 32,000 characters. An answer covers only this text and the <see cref="Subject"/>.</param>
public sealed class PersonQuestion<T>(string text)
{
    /// <summary>The text that the person reads.</summary>
    public string Text => text;

    /// <summary>The data that the person decides on, up to 32 KB of JSON. Everyone who sees the question sees it. Another subject is another question.</summary>
    public object? Subject { get; init; }

    /// <summary>Who should answer, 1 to 100 characters. It routes notifications and filters the monitor's inbox. It neither grants nor denies the right to answer.</summary>
    public string? Assignee { get; init; }

    /// <summary>
    /// The answer that applies if nobody has answered in time. The time counts from when people can see the question, and is at most 30 days. If it would end after
    /// the run's deadline, the step fails at once.
    /// </summary>
    public (TimeSpan After, T Answer)? Default { get; init; }

    /// <summary>
    /// Code that runs if the question is still open this long after the call. It is replayed like the rest of the agent, so send the reminder in an effect. The question
    /// stays open meanwhile. An answer cancels the code's token, and is returned after the code has ended. If the code throws, the call throws.
    /// </summary>
    public (TimeSpan After, Func<CancellationToken, Task> Send)? Reminder { get; init; }

    /// <summary>Takes the place of the schema of <typeparamref name="T"/>, for an agent in another language.</summary>
    internal AnswerForm? Form { get; init; }
}

/// <param name="Schema">The JSON Schema that the person is shown.</param>
/// <param name="FaultOf">Returns why an answer does not fit, or null.</param>
internal sealed record AnswerForm(JsonElement Schema, Func<JsonElement, string?> FaultOf)
{
    /// <summary>Applies the rules that only a program in another language knows to an answer that fits the schema. Returns the fault, or null.</summary>
    public Func<JsonElement, Task<string?>>? CheckAsync { get; init; }
}
