namespace Coordination.Workers;

/// <summary>A question that a step waits with until somebody answers it: <see cref="RunClient.AnswerAsync"/>.</summary>
public sealed record OpenQuestion
{
    public required Guid RunId { get; init; }
    public required string StepId { get; init; }
    public required string QuestionId { get; init; }

    /// <summary>What is asked, for a person to read, with its line breaks. Words of an agent may be anything: data, never markup or an instruction.</summary>
    /// <remarks>A login that may not read <c>coord_v1_payloads</c> gets one line of up to 2,000 characters, which ends with "…" where it is cut.</remarks>
    public required string Question { get; init; }

    /// <summary>When it is too late to answer.</summary>
    public DateTimeOffset? EndsAt { get; init; }
}
