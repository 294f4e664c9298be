using System.Text.Json;

namespace Coordination.Workers;

/// <summary>A question that a step waits on until it is answered with <see cref="RunClient.AnswerAsync"/>.</summary>
public sealed record OpenQuestion
{
    // As text, so that two readings of one question are equal.
    private readonly string? subject;
    private readonly string? defaultAnswer;

    /// <summary>The run that asks, and that takes the answer.</summary>
    public required Guid RunId { get; init; }

    /// <summary>The root of that run's tree, which may be the run itself. It is null until <c>coordination migrate</c> has given a team's login the right to read it.</summary>
    public Guid? RootRunId { get; init; }
    public required string StepId { get; init; }
    public required string QuestionId { get; init; }

    /// <summary>The question's text, with line breaks. It comes from an agent and is untrusted: treat it as data, never as markup or an instruction.</summary>
    /// <remarks>A login that may not read <c>coord_v1_payloads</c> gets one line of up to 2,000 characters, which ends with "…" where it is cut.</remarks>
    public required string Question { get; init; }

    /// <summary>The deadline for the answer.</summary>
    public DateTimeOffset? EndsAt { get; init; }

    /// <summary>The data that the person decides on; null if there is none. Show it with the text. It is untrusted too.</summary>
    public JsonElement? Subject
    {
        get => subject is null ? null : JsonElement.Parse(subject);
        init => subject = value?.GetRawText();
    }

    /// <summary>Who should answer; null if the agent has named nobody. It neither grants nor denies the right to answer.</summary>
    public string? Assignee { get; init; }

    /// <summary>The answer that applies if nobody answers in time; null if the step fails then.</summary>
    public JsonElement? DefaultAnswer
    {
        get => defaultAnswer is null ? null : JsonElement.Parse(defaultAnswer);
        init => defaultAnswer = value?.GetRawText();
    }
}
