using System.Diagnostics.CodeAnalysis;
using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>
/// An effect, read or model call did not succeed, after everything that may be tried below the agent was tried. A structured answer: an agent reads
/// <see cref="Code"/> and <see cref="Retryable"/> and says what is missing (<see cref="AgentContext.Missing"/>), or lets it pass and the step fails with it.
/// </summary>
[SuppressMessage("Naming", "CA1710", Justification = "Reads as what it is in an agent: catch (EffectFailure failure).")]
public sealed class EffectFailure : Exception
{
    /// <summary>For tests of agents: what a failing effect looks like.</summary>
    /// <param name="tool">The tool's id, for example <c>refund@1</c>.</param>
    /// <param name="code">One of <see cref="ReasonCode"/>.</param>
    /// <param name="retryable">Whether the same may succeed later.</param>
    /// <param name="retryAfter">Not before this time has passed; null: not said.</param>
    /// <param name="detail">For a person to read.</param>
    public EffectFailure(string tool, string code, bool retryable, TimeSpan? retryAfter = null, string? detail = null)
        : base($"{tool}: {code}{(detail is null ? "" : ": " + detail)}")
    {
        Tool = tool;
        Code = code;
        Retryable = retryable;
        RetryAfter = retryAfter;
        Detail = detail;
    }

    /// <summary>The tool's id.</summary>
    public string Tool { get; }

    /// <summary>One of <see cref="ReasonCode"/>. <see cref="ReasonCode.InDoubt"/>: it may have happened.</summary>
    public string Code { get; }

    /// <summary>Whether the same may succeed later; false: something has to change first.</summary>
    public bool Retryable { get; }

    /// <summary>Not before this time has passed; null: not said.</summary>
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

    /// <summary>The answer as a model reads it: <c>{code, retryable, retryAfterMs, detail, stillWorks}</c>.</summary>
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
