using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Workers;

#pragma warning disable RS0027 // The constructors differ in their second parameter.

/// <summary>
/// An agent throws this when no retry can make the step succeed (bad input, not found, forbidden, a business rule). The run receives the detail, cut
/// to 500 characters and without control characters. Derive from it to tell your own failures apart.
/// </summary>
[SuppressMessage("Naming", "CA1710", Justification = "Reads as what it is in an agent: throw new PermanentFailure(...).")]
public class PermanentFailure : Exception
{
    /// <summary>Creates a failure.</summary>
    /// <param name="detail">For a person to read; no secrets.</param>
    /// <param name="reasonCode">One of the contracts' reason codes; null: <c>NON_RETRYABLE</c>.</param>
    public PermanentFailure(string detail, string? reasonCode = null)
        : base(detail) => ReasonCode = reasonCode;

    /// <summary>Creates a failure with its cause.</summary>
    protected PermanentFailure(string detail, Exception? innerException)
        : base(detail, innerException) { }

    /// <summary>One of the contracts' reason codes, or null.</summary>
    public string? ReasonCode { get; }

    /// <summary>The input could not be deserialized, so the agent was not called.</summary>
    internal bool IsUnread { get; init; }
}

/// <summary>An agent throws this when a retry may succeed; the step's retry policy decides when. The detail is sent as for <see cref="PermanentFailure"/>.</summary>
[SuppressMessage("Naming", "CA1710", Justification = "Reads as what it is in an agent: throw new TransientFailure(...).")]
public class TransientFailure : Exception
{
    /// <summary>Creates a failure.</summary>
    /// <param name="detail">For a person to read; no secrets.</param>
    /// <param name="reasonCode">One of the contracts' reason codes; null: <c>DEGRADED</c>.</param>
    public TransientFailure(string detail, string? reasonCode = null)
        : base(detail) => ReasonCode = reasonCode;

    /// <summary>Creates a failure with its cause.</summary>
    protected TransientFailure(string detail, Exception? innerException)
        : base(detail, innerException) { }

    /// <summary>One of the contracts' reason codes, or null.</summary>
    public string? ReasonCode { get; }

    /// <summary>The minimum delay that the target requested before the next attempt or, inside an effect, the next call.</summary>
    public TimeSpan? RetryAfter { get; init; }
}

/// <summary>Thrown by <see cref="AgentContext.AskPerson{T}"/> when a question has no answer yet. The attempt is suspended even if the agent catches it.</summary>
public sealed class InputRequiredException : Exception
{
    internal InputRequiredException(string questionId, string question, JsonNode? answerSchema, TimeSpan? openFor)
        : base($"The step waits for an answer to '{questionId}'.")
    {
        QuestionId = questionId;
        Question = question;
        AnswerSchema = answerSchema;
        OpenFor = openFor;
    }

    /// <summary>Names the question within the step.</summary>
    public string QuestionId { get; }

    /// <summary>For a person or agent to read.</summary>
    public string Question { get; }

    /// <summary>How long the question stays open; null: until the run's deadline.</summary>
    public TimeSpan? OpenFor { get; }

    /// <summary>The data that the person decides on; null if the question has none.</summary>
    public JsonElement? Subject { get; internal init; }

    /// <summary>Who should answer; null if the question names nobody.</summary>
    public string? Assignee { get; internal init; }

    /// <summary>The answer that applies after <see cref="OpenFor"/>; null if the step fails then.</summary>
    public JsonElement? DefaultAnswer { get; internal init; }

    /// <summary>When this attempt asked.</summary>
    internal DateTimeOffset? AskedAt { get; init; }

    internal JsonNode? AnswerSchema { get; }

    /// <summary>When the step resumes even without an answer, because it also waits for something else.</summary>
    internal TimeSpan? ResumeAfter { get; set; }

    /// <summary>Whether the run's deadline and the hold limits of its locks pause until the step resumes.</summary>
    internal bool PausesLimits { get; init; }

    /// <summary>The agent's own code asked for the wait, not the library on behalf of an effect.</summary>
    internal bool IsFromAgent { get; init; }

    /// <summary>The question has an answer already, which could not be used.</summary>
    internal bool RefusesAnswer { get; init; }
}
