using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Claims;
using Coordination.Sagas.Locks;

namespace Coordination.Sagas.Runs;

/// <summary>
/// The attempts of a run as its host sees them. Workers with the library keep them in claims (<see cref="Attempts"/>); for external workers the host keeps them
/// in the <see cref="CommandWindow"/>.
/// </summary>
internal sealed class RunAttempts(RunStore store, Attempts attempts, CommandWindow window, DatabaseClock clock)
{
    private static readonly TimeSpan MaxEarly = TimeSpan.FromSeconds(2);

    /// <summary>Loads what a fired timer needs: the attempt's state or, if it fired early, whether the real timer is still pending.</summary>
    public async ValueTask<RunContext> OnTimerAsync(
        IUnitOfWork work,
        RunState run,
        string tenant,
        RunTimerDue due,
        RunContext known,
        CancellationToken cancellationToken
    )
    {
        // A child run fires this timer early.
        if (RunTimer.Parse(due.Kind) is not { } kind || kind == RunTimerKind.Called)
            return known;
        var timer = new RunTimer(kind, due.StepId, due.Attempt);
        if (!RunTimers.Of(run).TryGetValue(timer, out var at))
            return known;
        // An operator can fire a timer early, which removes it from the pending ones.
        if (at > known.Now + MaxEarly && await store.IsPendingAsync(work, timer.Token(run.RunId), cancellationToken))
            return known with { IsNotDue = true };
        if (kind == RunTimerKind.Hold && at <= known.Now + MaxEarly)
        {
            var hold = due.StepId is { } holder ? run[holder].Locks! : run.Locks!.Hold!;
            return known with { HoldLimit = await HoldLimits.CheckAsync(work, tenant, hold, known, cancellationToken) };
        }
        var sent = kind switch
        {
            RunTimerKind.Timeout => run[due.StepId!],
            RunTimerKind.Look => RunTimers.NextToPoll(run),
            _ => null,
        };
        if (sent is null)
            return known;
        var attempt = Key(run, sent.Id, sent.Attempt, tenant);
        var isWithdrawn =
            sent.StartLimit(known.Limits) <= known.Now
            && await LockStore.BlocksOthersAsync(work, tenant, sent.Locks!, cancellationToken)
            && await WithdrawUnstartedAsync(work, run, attempt, cancellationToken);
        return known with
        {
            Poll = isWithdrawn ? new AttemptPoll(AttemptState.Withdrawn) : await PollAsync(work, attempt, known.Now, cancellationToken),
        };
    }

    private async ValueTask<bool> WithdrawUnstartedAsync(
        IUnitOfWork work,
        RunState run,
        AttemptKey attempt,
        CancellationToken cancellationToken
    ) =>
        await attempts.AreClaimedAsync(work, attempt.AgentType, cancellationToken)
            ? await attempts.WithdrawUnstartedAsync(work, attempt, KeepOf(run), cancellationToken)
            : await CommandWindow.WithdrawAsync(work, attempt, cancellationToken);

    // A withdrawn command may still arrive until its run's deadline.
    private static TimeSpan KeepOf(RunState run) => run.DeadlineAt - run.StartedAt;

    private async ValueTask<AttemptPoll> PollAsync(
        IUnitOfWork work,
        AttemptKey attempt,
        DateTimeOffset now,
        CancellationToken cancellationToken
    ) =>
        await attempts.AreClaimedAsync(work, attempt.AgentType, cancellationToken)
            ? await attempts.PollAsync(work, attempt, now, cancellationToken)
            : await window.PollAsync(work, attempt, cancellationToken);

    /// <summary>Withdraws the attempts that a decision cancels, and returns those that no worker had begun.</summary>
    public async ValueTask<IReadOnlySet<(string StepId, int Attempt)>> WithdrawAsync(
        IUnitOfWork work,
        RunState run,
        string tenant,
        IEnumerable<RunAction.CancelStep> cancelled,
        CancellationToken cancellationToken
    )
    {
        var withdrawn = new HashSet<(string, int)>();
        var stops = cancelled.ToLookup(stop => (stop.StepId, stop.Attempt));
        var claimed = new HashSet<string>(StringComparer.Ordinal);
        foreach (var type in stops.Select(stop => stop.First().AgentType).Distinct(StringComparer.Ordinal))
        {
            if (await attempts.AreClaimedAsync(work, type, cancellationToken))
                claimed.Add(type);
        }
        foreach (var stop in stops)
        {
            var (stepId, attempt) = stop.Key;
            var key = Key(run, stepId, attempt, tenant);
            var force = stop.Any(one => one.Force);
            if (
                !claimed.Contains(key.AgentType) ? await CommandWindow.WithdrawAsync(work, key, cancellationToken)
                : run.IsLocked(stepId) && run[stepId].Attempt == attempt
                    ? await attempts.WithdrawLockedAsync(work, key, KeepOf(run), force, cancellationToken)
                : await attempts.WithdrawAsync(work, key, KeepOf(run), force, cancellationToken)
            )
                withdrawn.Add(stop.Key);
        }
        return withdrawn;
    }

    /// <summary>Adds the journals that a decision needs to its context.</summary>
    public async ValueTask<RunContext> WithJournalsAsync(
        IUnitOfWork work,
        Decision decision,
        RunContext known,
        CancellationToken cancellationToken
    )
    {
        var journals = known.Journals;
        foreach (var step in decision.NeededJournals)
            journals = journals.Add(step, await attempts.EffectsAsync(work, decision.Next.RunId, step, cancellationToken));
        return known with { Journals = journals };
    }

    /// <summary>Tells the window which attempts the decision ends, and returns the agent types concerned that have external workers.</summary>
    public async ValueTask<IReadOnlySet<string>> EndAsync(
        IUnitOfWork work,
        Decision decision,
        RunState? before,
        string tenant,
        CancellationToken cancellationToken
    )
    {
        var over = before is null ? [] : Over(before, decision.Next, tenant).ToList();
        var external = await WithoutLibraryAsync(work, decision, over, decision.Next, cancellationToken);
        foreach (var attempt in over.Where(attempt => external.Contains(attempt.AgentType)))
            await window.OverAsync(work, attempt, await clock.NowWithinAsync(work, cancellationToken), cancellationToken);
        return external;
    }

    private static AttemptKey Key(RunState run, string stepId, int attempt, string tenant)
    {
        var compensating = run[stepId].Status == StepStatus.Compensating;
        var type = compensating ? run.CompensationOf(stepId)!.AgentType : run[stepId].AgentType;
        return new AttemptKey(run.RunId, stepId, attempt, compensating, type, tenant);
    }

    /// <summary>The attempts that the run waited for before the decision and no longer waits for.</summary>
    private static IEnumerable<AttemptKey> Over(RunState before, RunState next, string tenant) =>
        before
            .Steps.Where(was =>
                was.Status is StepStatus.Dispatched or StepStatus.Compensating
                && next[was.Id] is var now
                && (now.Status != was.Status || now.Attempt != was.Attempt)
            )
            .Select(was => Key(before, was.Id, was.Attempt, tenant));

    private async ValueTask<IReadOnlySet<string>> WithoutLibraryAsync(
        IUnitOfWork work,
        Decision decision,
        IEnumerable<AttemptKey> over,
        RunState next,
        CancellationToken cancellationToken
    )
    {
        var ordered = decision
            .Actions.Select(action =>
                action switch
                {
                    RunAction.Dispatch step => next[step.StepId].AgentType,
                    RunAction.Compensate undo => next.CompensationOf(undo.StepId)!.AgentType,
                    _ => null,
                }
            )
            .OfType<string>()
            .ToHashSet(StringComparer.Ordinal);
        var without = new HashSet<string>(StringComparer.Ordinal);
        foreach (var type in over.Select(attempt => attempt.AgentType).Concat(ordered).Distinct(StringComparer.Ordinal))
        {
            if (!await attempts.AreClaimedAsync(work, type, cancellationToken, fresh: ordered.Contains(type)))
                without.Add(type);
        }
        return without;
    }
}
