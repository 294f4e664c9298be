using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>Describes a call that asks a backend for a permit.</summary>
internal sealed record BackendRequest
{
    public required string AgentType { get; init; }

    /// <summary>The step's lane. Lanes take turns for permits as they do for slots.</summary>
    public required Lane Lane { get; init; }

    /// <summary>The id of the step's claim, which sorts by age. In a lane the oldest step goes first, so that started steps finish.</summary>
    public required Guid Step { get; init; }

    /// <summary>The agent type's slots in this process.</summary>
    public Slots? Slots { get; init; }

    /// <summary>The requested model; null for a tool.</summary>
    public string? Model { get; init; }

    /// <summary>The estimate for a limit on tokens per minute.</summary>
    public long Tokens { get; init; }
    public bool HasFallback { get; init; }

    /// <summary>Whether a check will judge the answer.</summary>
    public bool IsChecked { get; init; }

    /// <summary>A failure leaves nothing in doubt, which makes the call a good probe.</summary>
    public bool IsPure { get; init; }

    /// <summary>How often the same effect has been called before.</summary>
    public int EarlierCalls { get; init; }

    /// <summary>Whether the breaker watches this call.</summary>
    public bool IsUnder(BreakerId breaker) =>
        breaker.Signal == BreakerSignal.Errors
        || (breaker.AgentType == AgentType && (breaker.Signal == BreakerSignal.Slowness || IsChecked));

    /// <summary>Whether the breaker, when open, keeps this call from the backend.</summary>
    public bool IsStoppedBy(BreakerId breaker) => IsUnder(breaker) && (breaker.Signal == BreakerSignal.Errors || HasFallback);
}

/// <summary>Why a backend takes no call for some time.</summary>
/// <param name="Code">One of <see cref="ReasonCode"/>.</param>
/// <param name="For">How long at least.</param>
/// <param name="Cause">Completes "The backend".</param>
internal sealed record BackendRefusal(string Code, TimeSpan For, string Cause)
{
    public static BackendRefusal Paused(TimeSpan left) => new(ReasonCode.RateLimited, left, BackendObstacle.Pause);

    public static BackendRefusal Open(Breaker breaker, AccountFault? fault, DateTimeOffset now) =>
        new(
            ReasonCode.CircuitOpen,
            breaker.OpenUntil > now ? breaker.OpenUntil - now : TimeSpan.Zero,
            "has an open circuit breaker: "
                + breaker.Id.Signal switch
                {
                    BreakerSignal.Errors when fault is AccountFault.KeyRefused => "the provider refuses the key",
                    BreakerSignal.Errors when fault is AccountFault.QuotaExhausted => "the account's quota is exhausted",
                    BreakerSignal.Errors => "its calls fail",
                    BreakerSignal.Slowness => "its calls are slow",
                    _ => "its answers fail their check",
                }
        );
}
