namespace Coordination.Workers;

/// <summary>A question for <see cref="AgentContext.AskPersonAsync{T}"/>.</summary>
/// <typeparam name="T">The answer.</typeparam>
/// <param name="text">For a person to read, 1 to 32,000 characters. An answer covers only this text, so put into it everything that the person decides on.</param>
public sealed class PersonQuestion<T>(string text)
{
    /// <summary>The text that the person reads.</summary>
    public string Text => text;
}
