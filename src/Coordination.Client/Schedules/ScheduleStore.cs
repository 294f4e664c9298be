using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>The time by which schedules are due: the database's, so that all hosts and clients agree.</summary>
internal class ScheduleClock(DatabaseClock clock)
{
    public virtual ValueTask<DateTimeOffset> NowAsync(CancellationToken cancellationToken) => clock.NowAsync(cancellationToken);
}

/// <summary>What a request did to a schedule.</summary>
internal enum ScheduleChange
{
    NotFound,
    Unchanged,
    Changed,
    Added,
}

/// <summary>
/// Applies <see cref="ScheduleRules"/> to stored schedules. Each change is one transaction that holds the row's lock, so a submission commits together with the move
/// to the next occurrence. The statement <c>audit</c> commits with a change, and is dropped if nothing changes.
/// </summary>
internal sealed class ScheduleStore(IUnitOfWorkFactory units, EnvelopeFactory envelopes, ScheduleClock clock)
{
    public const int MaxSchedules = 10_000;

    private readonly ScheduleTable table = new(units.Dialect);

    /// <exception cref="InvalidOperationException">The installation has too many schedules.</exception>
    public async Task<ScheduleChange> PutAsync(Schedule wanted, Statement? audit, CancellationToken cancellationToken)
    {
        var now = await clock.NowAsync(cancellationToken);
        await using var work = units.Create(alone: true);
        Schedule? stored;
        do
        {
            // A purge can remove an old deleted row between these statements.
            await ScheduleTable.ReserveAsync(work, wanted, cancellationToken);
            stored = await ScheduleTable.LockAsync(work, wanted.Tenant, wanted.Name, cancellationToken);
        } while (stored is null);
        if (stored.IsDeleted && await ScheduleTable.CountAsync(work, cancellationToken) >= MaxSchedules)
        {
            throw new InvalidOperationException($"An installation can have {MaxSchedules:N0} schedules. Delete one first.");
        }

        return await RedefineAsync(work, stored, wanted with { Id = stored.Id }, now, audit, cancellationToken);
    }

    /// <summary>Changes only the expression and the zone.</summary>
    public Task<ScheduleChange> RetimeAsync(
        string tenant,
        string name,
        CronTimes times,
        Statement? audit,
        CancellationToken cancellationToken
    ) =>
        ChangeAsync(
            tenant,
            name,
            (work, stored, now) =>
                RedefineAsync(
                    work,
                    stored,
                    stored with
                    {
                        Options = stored.Options with { Cron = times.Cron, Zone = times.Zone },
                    },
                    now,
                    audit,
                    cancellationToken
                ),
            cancellationToken
        );

    /// <exception cref="ArgumentException">The schedule is to be resumed, and this machine lacks its zone.</exception>
    public Task<ScheduleChange> SetPausedAsync(
        string tenant,
        string name,
        bool paused,
        Statement? audit,
        CancellationToken cancellationToken
    ) =>
        ChangeAsync(
            tenant,
            name,
            async (work, stored, now) =>
            {
                if (stored.State.IsPaused == paused)
                {
                    return ScheduleChange.Unchanged;
                }

                var state = paused
                    ? ScheduleRules.Pause(stored.State, CronTimes.TryParse(stored.Options), now)
                    : ScheduleRules.Begin(stored.State, TimesOf(stored), now);
                work.Execute(ScheduleTable.Move(stored.Id, state));
                return await CommitAsync(work, audit, cancellationToken);
            },
            cancellationToken
        );

    public Task<ScheduleChange> DeleteAsync(string tenant, string name, Statement? audit, CancellationToken cancellationToken) =>
        ChangeAsync(
            tenant,
            name,
            (work, stored, _) =>
            {
                work.Execute(ScheduleTable.Move(stored.Id, new ScheduleState { HandledAt = stored.State.HandledAt }));
                work.Execute(ScheduleTable.Delete(stored.Id));
                work.Execute(table.Purge());
                return CommitAsync(work, audit, cancellationToken);
            },
            cancellationToken
        );

    /// <summary>Submits an extra run, also while the schedule is paused. The occurrences stay as they are.</summary>
    /// <exception cref="InvalidOperationException">The schedule skips overlaps, and an earlier run has not ended.</exception>
    /// <exception cref="ArgumentException">This machine lacks the schedule's zone.</exception>
    public Task<ScheduleChange> RunNowAsync(
        string tenant,
        string name,
        Guid runId,
        Statement? audit,
        CancellationToken cancellationToken
    ) =>
        ChangeAsync(
            tenant,
            name,
            async (work, stored, now) =>
            {
                if (
                    stored.Options.Overlap == ScheduleOverlap.Skip
                    && await ScheduleTable.RunningAsync(work, stored, cancellationToken) is { } running
                )
                {
                    throw new InvalidOperationException(
                        $"Run {running} of schedule '{name}' has not ended, and the schedule skips overlaps. Wait for it, or cancel it."
                    );
                }

                Submit(work, stored, runId, TimesOf(stored).InZone(now), now);
                return await CommitAsync(work, audit, cancellationToken);
            },
            cancellationToken
        );

    /// <summary>Handles a schedule's due occurrences.</summary>
    /// <returns>The numbers of occurrences that started no run; null if nothing was due, or another transaction holds the schedule.</returns>
    /// <exception cref="ArgumentException">This machine lacks the schedule's zone, or the submission is invalid.</exception>
    public async Task<(long Skipped, long Missed)?> AdvanceAsync(Guid id, CancellationToken cancellationToken)
    {
        var now = await clock.NowAsync(cancellationToken);
        await using var work = units.Create(alone: true);
        if (await ScheduleTable.TryLockAsync(work, id, cancellationToken) is not { } stored || !(stored.State.NextAt <= now))
        {
            return null;
        }

        var times = TimesOf(stored);
        var isRunning = await ScheduleTable.RunningAsync(work, stored, cancellationToken) is not null;
        var (state, start) = ScheduleRules.Advance(stored.State, stored.Options, times, now, isRunning);
        work.Execute(ScheduleTable.Move(id, state));
        if (start is { } occurrence)
        {
            Submit(work, stored, ScheduleRuns.IdOf(id, occurrence), times.InZone(occurrence), now);
        }

        await work.CommitAsync(cancellationToken);
        return (state.Skipped - stored.State.Skipped, state.Missed - stored.State.Missed);
    }

    public async Task<ScheduleInfo?> FindAsync(string tenant, string name, bool withPlan, CancellationToken cancellationToken)
    {
        var query = units.Dialect.Statement($"{Sql.Raw(table.Infos(withPlan))} WHERE tenant = {tenant} AND name = {name}");
        return await units.QueryAsync(query, table.ReadInfo, cancellationToken) is [var found] ? found : null;
    }

    public Task<IReadOnlyList<ScheduleInfo>> ListAsync(string? tenant, CancellationToken cancellationToken) =>
        units.QueryAsync(
            units.Dialect.Statement(
                $"{Sql.Raw(table.Infos(withPlan: false))} WHERE tenant = COALESCE({tenant}, tenant) ORDER BY tenant, name"
            ),
            table.ReadInfo,
            cancellationToken
        );

    private static CronTimes TimesOf(Schedule schedule) => CronTimes.Parse(schedule.Options.Cron, schedule.Options.Zone);

    private static async Task<ScheduleChange> RedefineAsync(
        IUnitOfWork work,
        Schedule stored,
        Schedule wanted,
        DateTimeOffset now,
        Statement? audit,
        CancellationToken cancellationToken
    )
    {
        if (!stored.IsDeleted && stored.Options == wanted.Options && stored.Plan == wanted.Plan)
        {
            return ScheduleChange.Unchanged;
        }

        work.Execute(ScheduleTable.Define(wanted));
        if (stored.IsDeleted || (stored.Options.Cron, stored.Options.Zone) != (wanted.Options.Cron, wanted.Options.Zone))
        {
            work.Execute(
                ScheduleTable.Move(stored.Id, ScheduleRules.Retime(stored.State, CronTimes.TryParse(stored.Options), TimesOf(wanted), now))
            );
        }

        await CommitAsync(work, audit, cancellationToken);
        return stored.IsDeleted ? ScheduleChange.Added : ScheduleChange.Changed;
    }

    private async Task<ScheduleChange> ChangeAsync(
        string tenant,
        string name,
        Func<IUnitOfWork, Schedule, DateTimeOffset, Task<ScheduleChange>> change,
        CancellationToken cancellationToken
    )
    {
        var now = await clock.NowAsync(cancellationToken);
        await using var work = units.Create(alone: true);
        return await ScheduleTable.LockAsync(work, tenant, name, cancellationToken) is { IsDeleted: false } stored
            ? await change(work, stored, now)
            : ScheduleChange.NotFound;
    }

    private static async Task<ScheduleChange> CommitAsync(IUnitOfWork work, Statement? audit, CancellationToken cancellationToken)
    {
        if (audit is not null)
        {
            work.Execute(audit);
        }

        await work.CommitAsync(cancellationToken);
        return ScheduleChange.Changed;
    }

    private void Submit(IUnitOfWork work, Schedule schedule, Guid runId, DateTimeOffset occurrence, DateTimeOffset now)
    {
        var envelope = envelopes.Root(runId, schedule.Tenant) with
        {
            RunId = runId,
            Deadline = occurrence.ToUniversalTime() + schedule.Options.Deadline,
        };
        RunCommands.Send(work, ScheduleRuns.Submission(schedule, runId, occurrence, now), envelope);
        work.Execute(ScheduleTable.Submitted(schedule.Id, runId, occurrence));
    }
}
