using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Locks;
using Coordination.Sagas.Runs;
using Coordination.Sagas.Schedules;

namespace Coordination.TestHost;

/// <summary>Waits until the engine has nothing to do at the present time. It wakes the loops that would find due work only at their next poll.</summary>
internal sealed class IdleEngine(IServiceProvider services, IUnitOfWorkFactory units, WatchedOutbox outbox, SkippingClock clock)
{
    private const int MaxWoken = 1_000;
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(4);

    private readonly RunningAttempts? attempts = services.GetService<RunningAttempts>();

    /// <summary>What the engine was last seen doing.</summary>
    public IReadOnlyList<PendingWork> Busy { get; private set; } = [];

    public async Task<IdleState> WaitAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var idle = await ReadAsync(cancellationToken);
            if (idle?.Steps.Any(step => step is { Reason: WaitReason.Budget or WaitReason.Paused } or { Status: "ballot-wait" }) is true)
            {
                await ReleaseHeldAsync(cancellationToken);
                idle = await ReadAsync(cancellationToken);
            }

            // A limit may have been raised or removed.
            if (idle?.Steps.Any(step => step.Reason == WaitReason.ConcurrencyLimit) is true)
            {
                using var sweep = ActivatorUtilities.CreateInstance<QueueSweep>(services);
                await sweep.SweepAsync(cancellationToken);
                idle = await ReadAsync(cancellationToken);
            }

            if (idle is not null)
            {
                return idle;
            }

            await WakeAsync([.. Busy.Where(work => !work.IsActive).Select(work => work.Kind)], cancellationToken);
            await Task.Delay(PollInterval, TimeProvider.System, cancellationToken);
        }
    }

    private async Task<IdleState?> ReadAsync(CancellationToken cancellationToken)
    {
        var all = await outbox.WithClaimedAsync(claimed => PendingWork.ReadAsync(units, claimed, cancellationToken), cancellationToken);
        if (IsBusy(all))
        {
            return null;
        }

        // The steps match the work only if none of it has become due during their read.
        var steps = await WaitingStep.ReadAsync(units, cancellationToken);
        return IsBusy(all) ? null : new IdleState(all, steps).WithoutSafetyWakeUps(clock.GetUtcNow());
    }

    private bool IsBusy(IReadOnlyList<PendingWork> all)
    {
        var now = clock.GetUtcNow();
        Busy = [.. all.Where(work => work.IsActive || work.DueAt <= now)];
        return Busy.Count > 0 || attempts?.Count > 0;
    }

    /// <summary>Wakes the steps and ballots whose budget was raised or whose stop has ended.</summary>
    private async Task ReleaseHeldAsync(CancellationToken cancellationToken)
    {
        using var settler = ActivatorUtilities.CreateInstance<SpendSettler>(services);
        await settler.SettleAsync(cancellationToken);
        await services.GetRequiredService<KnownStops>().RefreshAsync(TimeSpan.Zero, cancellationToken);
        await services.GetRequiredService<ClaimStore>().WakeAsync(new WakeKey.Stop(Scope: null), MaxWoken, cancellationToken);
    }

    private async Task WakeAsync(HashSet<WorkKind> due, CancellationToken cancellationToken)
    {
        if (due.Contains(WorkKind.Message))
        {
            services.GetRequiredService<IOutboxRelay>().TimerStored(TimeSpan.Zero);
        }

        if (due.Contains(WorkKind.Claim))
        {
            services.GetRequiredService<EndsHere>().Wake();
        }

        // A sweep is not thread safe, but any number of them may run.
        if (due.Contains(WorkKind.Schedule))
        {
            using var sweep = ActivatorUtilities.CreateInstance<ScheduleSweep>(services);
            await sweep.SweepAsync(cancellationToken);
        }

        if (due.Contains(WorkKind.LockDelay))
        {
            using var sweep = ActivatorUtilities.CreateInstance<LockSweep>(services, TimeSpan.MaxValue);
            await sweep.SweepAsync(cancellationToken);
        }
    }
}
