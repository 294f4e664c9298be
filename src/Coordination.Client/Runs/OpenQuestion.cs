namespace Coordination.Workers;

/// <summary>A question that a step waits on until it is answered with <see cref="RunClient.AnswerAsync"/>.</summary>
public sealed record OpenQuestion
{
    public required Guid RunId { get; init; }
    public required string StepId { get; init; }
    public required string QuestionId { get; init; }

    /// <summary>The question's text, with line breaks. It comes from an agent and is untrusted: treat it as data, never as markup or an instruction.</summary>
    /// <remarks>A login that may not read <c>coord_v1_payloads</c> gets one line of up to 2,000 characters, which ends with "…" where it is cut.</remarks>
    public required string Question { get; init; }

    /// <summary>The deadline for the answer.</summary>
    public DateTimeOffset? EndsAt { get; init; }
}
