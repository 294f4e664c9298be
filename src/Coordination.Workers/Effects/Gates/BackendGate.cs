using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>What an attempt needs in order to use the process's backends.</summary>
/// <param name="Sync">The process's backends.</param>
/// <param name="Metrics">Their metrics.</param>
/// <param name="Step">The id of the attempt's claim.</param>
/// <param name="Lane">The claim's lane.</param>
/// <param name="Slots">The agent type's slots.</param>
internal sealed record BackendAccess(BackendSync Sync, BackendMetrics Metrics, Guid Step, Lane Lane, Slots Slots);

/// <summary>
/// Takes a permit from the call's backend and holds it until the call ends. A call waits for it in its slot at first, and then suspends its step. An open breaker
/// or a long pause refuses the call with a failure that suspends the step unless the agent catches it.
/// </summary>
internal sealed class BackendGate(SessionSettings settings, ModelKeys models, StepFailures failures, Suspension suspension) : ICallGate
{
    private static readonly TimeSpan MaxInSlot = TimeSpan.FromSeconds(30);

    /// <summary>A refused step asks again within this time, in case an operator has reset the backend.</summary>
    private static readonly TimeSpan MaxAway = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    private readonly Lock gate = new();

    /// <summary>How long the attempt has waited in its slot, and until when that is counted. Parallel waits count once.</summary>
    private (TimeSpan Total, long Until) waited;

    /// <summary>Finds the backend that guards a call; null if none does.</summary>
    /// <exception cref="PermanentFailure">A model names a backend that is not declared.</exception>
    public async ValueTask<LocalBackend?> FindAsync(EffectIntent intent, CancellationToken cancellationToken)
    {
        if (settings.Backends?.Sync is not { } sync)
        {
            return null;
        }

        // A fallback's backend is checked with the first model's, so that a typing error does not show only during an outage.
        foreach (var named in intent.Model?.Route.Named.Where(named => !sync.IsDeclaredInCode(named)) ?? [])
        {
            if (
                !(await sync.UseAsync(named, refresh: false, cancellationToken)).IsDeclared
                && await sync.UseAsync(named, refresh: true, cancellationToken) is { IsDeclared: false, HasSynced: true }
            )
            {
                throw new PermanentFailure(
                    $"Backend '{named}' is not declared{Nearest.Hint(named, sync.Declared)}. Declare it with services.AddBackend(\"{named}\"), or with `coordination backends set`.",
                    ReasonCode.NonRetryable
                );
            }
        }

        if (NameOf(intent, sync) is not { } name)
        {
            return null;
        }

        var backend = await sync.UseAsync(name, refresh: false, cancellationToken);
        // A call inside another one at the same backend shares its permit. It would otherwise wait for itself at a limit of 1.
        return (intent.Model is null && !backend.IsDeclared) || EffectScope.Current?.Holds(name) is true ? null : backend;
    }

    public async ValueTask<GateVerdict> AdmitAsync(PlannedCall call, CancellationToken cancellationToken)
    {
        if (call.Guard is not { } backend)
        {
            return GateVerdict.Admitted;
        }

        var (access, started) = (settings.Backends!, settings.Time.GetTimestamp());
        var permit = backend.Request(RequestOf(call, backend, access));
        var isDecided = await WaitAsync(permit, call.Intent.Cancellation, cancellationToken);
        access.Metrics.Waited(backend.Name, settings.AgentType, settings.Time.GetElapsedTime(started));
        if (!isDecided)
        {
            suspension.ThrowIfRaised();
            var pause = TimeSpan.FromSeconds(1 + 4 * settings.Jitter());
            Away(call, pause);
            return new GateVerdict.Suspend(
                new Wait.Backend(backend.Now + pause, new BackendObstacle(backend.Name, "has no free capacity"))
            );
        }

        if (await permit.Decided is { } refusal)
        {
            access.Metrics.Called(backend.Name, settings.AgentType, "blocked", call.Known is null);
            var least = refusal.Code == ReasonCode.CircuitOpen && refusal.For > MaxAway ? MaxAway : refusal.For;
            var pause = least + TimeSpan.FromSeconds(0.1 + 2 * settings.Jitter());
            Away(call, pause);
            var obstacle = new BackendObstacle(backend.Name, refusal.Cause);
            var failure = failures.Of(call.Intent, refusal.Code, retryable: true, pause, obstacle.ToString());
            failure.Obstacle = obstacle;
            return new GateVerdict.Refuse(failure);
        }

        call.Permit = new BackendPermit(permit, call, settings);
        return new GateVerdict.Admit(end => permit.Release(end.WasMade, end.HasSucceeded));
    }

    private static string? NameOf(EffectIntent intent, BackendSync sync) =>
        intent.Model is { Route: var route } ? route.Backend ?? (sync.LearnsRateLimits ? route.Endpoint : null)
        : intent.Tool.NamesBackend || sync.IsDeclaredInCode(intent.Tool.Backend) ? intent.Tool.Backend
        : null;

    private BackendRequest RequestOf(PlannedCall call, LocalBackend backend, BackendAccess access) =>
        new()
        {
            AgentType = settings.AgentType,
            Step = access.Step,
            Lane = access.Lane,
            Slots = access.Slots,
            Model = call.Model is { } model ? model.Name ?? "unnamed" : null,
            Tokens = backend.Grant.Settings?.TokensPerMinute is null ? 0 : call.Model?.LikelyTokens ?? 0,
            HasFallback = call.HasFallback,
            IsChecked = call.Model?.Route.Verdicts is not null,
            IsPure = call.Intent.Tool.Class == EffectClass.Pure,
            EarlierCalls = call.Known?.Calls ?? 0,
        };

    private void Away(PlannedCall call, TimeSpan pause)
    {
        if (!call.HasFallback)
        {
            call.Guard!.Suspended(settings.Backends!.Step, pause);
        }
    }

    /// <summary>Returns false if the call has left the queue without a decision.</summary>
    private async Task<bool> WaitAsync(BackendCall permit, CancellationToken own, CancellationToken stop)
    {
        var started = settings.Time.GetTimestamp();
        while (!permit.Decided.IsCompleted)
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(own, stop);
            await ((Task)permit.Decided)
                .WaitAsync(PollInterval, settings.Time, either.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var mustLeave =
                (HasWaitedTooLong(started) && (permit.Request.HasFallback || MaySuspend))
                || either.IsCancellationRequested
                || suspension.BlocksCaller;
            if (mustLeave && permit.Backend.Withdraw(permit))
            {
                stop.ThrowIfCancellationRequested();
                own.ThrowIfCancellationRequested();
                return false;
            }
        }

        return true;
    }

    /// <summary>A suspension would leave an enclosing call that cannot be repeated in doubt, and would make a step whose replays ask anew pay without end.</summary>
    private bool MaySuspend => EffectScope.Current is not { MustFinish: true } && !models.HasUnusedAnswers;

    /// <summary>An attempt spends at most a quarter of its timeout on waiting, because a resumed attempt gets the whole timeout again.</summary>
    private bool HasWaitedTooLong(long started)
    {
        lock (gate)
        {
            var now = settings.Time.GetTimestamp();
            waited = (waited.Total + settings.Time.GetElapsedTime(Math.Max(started, waited.Until), now), now);
            return (
                settings.Time.GetElapsedTime(started, now) > MaxInSlot || waited.Total.TotalMilliseconds * 4 > settings.Command.TimeoutMs
            );
        }
    }
}
