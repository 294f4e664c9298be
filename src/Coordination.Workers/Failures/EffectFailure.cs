using System.Diagnostics.CodeAnalysis;
using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>
/// Thrown when an effect, read or model call has failed and the library may not retry it now. Under the defaults 0.6,
/// catching it handles a certain failure, and <see cref="Exception.InnerException"/> is a copy of what the call's
/// function has thrown. Without them, an agent either declares what is missing (<see cref="AgentContext.Missing"/>), or
/// lets the exception propagate to the worker.
/// </summary>
[SuppressMessage("Naming", "CA1710", Justification = "Reads as what it is in an agent: catch (EffectFailure failure).")]
public sealed class EffectFailure : Exception
{
    /// <summary>Creates a failure, for tests of agents.</summary>
    /// <param name="tool">The tool's id, for example <c>refund@1</c>.</param>
    /// <param name="code">One of <see cref="ReasonCode"/>.</param>
    /// <param name="retryable">Whether the same call may succeed later.</param>
    /// <param name="retryAfter">The minimum delay before a retry; null if there is none.</param>
    /// <param name="detail">For a person to read.</param>
    public EffectFailure(string tool, string code, bool retryable, TimeSpan? retryAfter = null, string? detail = null)
        : this(error: null, tool, code, retryable, retryAfter, detail) { }

    internal EffectFailure(RecordedError? error, string tool, string code, bool retryable, TimeSpan? retryAfter, string? detail)
        : base($"{tool}: {code}{(detail is null ? "" : ": " + detail)}", error?.Restore())
    {
        Error = error;
        Tool = tool;
        Code = code;
        Retryable = retryable;
        RetryAfter = retryAfter;
        Detail = detail;
    }

    /// <summary>Creates the failure of a step that has returned without declaring this one.</summary>
    internal EffectFailure(EffectFailure undeclared, string method)
        : base(
            $"{Text.Bounded(undeclared.Message, 300).TrimEnd('.')}. The agent returned without declaring this failure. "
                + $"Call {method}(what, failure) when you catch it, or let it propagate.",
            undeclared
        )
    {
        (Tool, Code, Retryable, RetryAfter) = (undeclared.Tool, undeclared.Code, undeclared.Retryable, undeclared.RetryAfter);
        (Detail, ProviderCode, StillWorks) = (undeclared.Detail, undeclared.ProviderCode, undeclared.StillWorks);
        (Key, Obstacle) = (undeclared.Key, undeclared.Obstacle);
    }

    /// <summary>The tool's id.</summary>
    public string Tool { get; }

    /// <summary>One of <see cref="ReasonCode"/>. <see cref="ReasonCode.InDoubt"/> means that the effect may have happened.</summary>
    public string Code { get; }

    /// <summary>Whether the same call may succeed later. If false, something has to change first.</summary>
    public bool Retryable { get; }

    /// <summary>The minimum delay before a retry; null if there is none.</summary>
    public TimeSpan? RetryAfter { get; }

    /// <summary>For a person to read.</summary>
    public string? Detail { get; }

    /// <summary>
    /// The provider's own error code, for example <c>context_length_exceeded</c> or <c>insufficient_quota</c>. For an unusable answer of a model it is
    /// <c>length</c>, <c>refusal</c> or <c>content_filter</c>. Null where the provider gave none.
    /// </summary>
    public string? ProviderCode
    {
        get => field ?? ProviderErrors.CodeIn(Detail);
        init;
    }

    /// <summary>Tools of this step that had succeeded when this call failed. With parallel calls the list depends on timing.</summary>
    public IReadOnlyList<string> StillWorks { get; init; } = [];

    /// <summary>The key of the effect that failed.</summary>
    internal string? Key { get; init; }

    /// <summary>What the call's function has thrown, if the journal has it.</summary>
    internal RecordedError? Error { get; }

    /// <summary>Whether the agent has caught the failure and gone on to act, so that every later execution must get the same failure.</summary>
    internal bool HasFallback { get; set; }

    /// <summary>Whether the step is retried if this failure propagates. Making a read again is harmless, unless the agent has acted on its failure.</summary>
    internal bool RetriesStep => Retryable || (Error is { IsUnexplained: true } && !HasFallback);

    /// <summary>The backend that the step will wait for, if the agent lets this failure propagate.</summary>
    internal BackendObstacle? Obstacle { get; set; }

    /// <summary>Returns the failure as a tool result for a model: <c>{code, retryable, retryAfterMs, detail, stillWorks}</c>.</summary>
    public object ToModel() =>
        new
        {
            code = Code,
            retryable = Retryable,
            retryAfterMs = (long?)RetryAfter?.TotalMilliseconds,
            detail = Detail,
            stillWorks = StillWorks,
        };
}
