using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>A call that is about to be made, if every gate admits it. It describes tools and models alike, without the types of any SDK.</summary>
/// <param name="Intent">The effect.</param>
/// <param name="Known">The effect's current state; null if it was never called.</param>
internal sealed record PlannedCall(EffectIntent Intent, EffectState? Known)
{
    public string Backend => Intent.Tool.Backend;

    /// <inheritdoc cref="EffectIntent.Model"/>
    public ModelCall? Model => Intent.Model;

    /// <summary>Whether the call consumes the effect's decision.</summary>
    public bool Redeems { get; set; }

    /// <inheritdoc cref="EffectIntent.InputHashes"/>
    public string[] InputHashes { get; set; } = [];

    /// <inheritdoc cref="GuardedAmounts.Counted"/>
    public string[]? Counted { get; set; }

    /// <summary>The intent with what the gates have found, and its commit must confirm.</summary>
    public EffectIntent Admitted =>
        Intent with
        {
            Amounts = Counted is null ? Intent.Amounts : Intent.Amounts! with { Counted = Counted },
            InputHashes = InputHashes,
        };

    /// <summary>The call's outcome, once it is recorded.</summary>
    public JournalRecord? Outcome { get; set; }

    /// <summary>The backend that admits the call; null if none does.</summary>
    public LocalBackend? Guard { get; init; }

    /// <summary>The call's permit at that backend, once it has one.</summary>
    public BackendPermit? Permit { get; set; }

    /// <summary>Set if the check of the target could not reach it. The call fails with this error, so that retry limits and breakers count it.</summary>
    public CallFailedException? Unreachable { get; set; }

    /// <summary>Whether another model can answer instead.</summary>
    public bool HasFallback => Model is { Route.HasFallback: true };

    /// <summary>Whether the backend already paces this retry, by its limit, its breaker or the slow start after it. The retry budget then has nothing to add.</summary>
    public bool IsPaced =>
        Guard is { Grant: var grant } backend
        && Known is not null
        && (
            (Known is { Status: EffectStatus.NotDone, Code: ReasonCode.RateLimited } && !backend.IsDown)
            || grant.IsOpenByErrors
            || Known.CalledAt < grant.RecoveredAt
        );

    public int Number => (Known?.Calls ?? 0) + 1;

    /// <summary>Whether an earlier call has failed, or its target requested a later retry.</summary>
    public bool IsRetry => Known is { Failures: > 0 } or { RetryAt: not null };

    /// <summary>Returns the remaining backoff, whether the target requested it or the worker chose it.</summary>
    public TimeSpan PauseFrom(DateTimeOffset now) => Known?.RetryAt is { } at && at > now ? at - now : TimeSpan.Zero;
}
