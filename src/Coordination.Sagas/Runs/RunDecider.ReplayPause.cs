using Coordination.Contracts.V1;
using Coordination.Sagas.Locks;

namespace Coordination.Sagas.Runs;

// A held step pauses the deadline and the hold limits above it. Unlike under a stop, other steps go on and keep their timers.
internal sealed partial class RunDecider
{
    private TimeSpan? pausedFor;

    public void ChildHeld(RunTimerDue notice)
    {
        if (notice.StepId is { } id && run is { IsTerminal: false, Ending: null } && run.Find(id) is { EndedAt: null })
            PauseLimits(id, ReplayPause.DurationOf(notice));
    }

    private void PauseLimits(string id, TimeSpan duration)
    {
        var left = run.Steps.Aggregate(ReplayPause.MaxPerRun, (rest, step) => rest - (step.ReplayPause?.Total ?? TimeSpan.Zero));
        // Stops use the same mark, so overlapping pauses count once.
        var (runFrom, stepFrom) = (NotBeforeNow(run.StoodUntil), NotBeforeNow(At(id).ReplayPause?.Until));
        var until = Earlier(Earlier(context.Now + duration, context.Now + ReplayPause.MaxAhead), runFrom + left);
        if (until <= stepFrom || context.Now >= run.DeadlineAt)
            return;
        var added = until > runFrom ? until - runFrom : TimeSpan.Zero;
        MoveDeadline(run.DeadlineAt + added);
        run = run with
        {
            StoodUntil = runFrom + added,
            Locks = run.Locks is { } locks ? locks with { Hold = Extended(locks.Hold, added) } : null,
        };
        var pause = new ReplayPause(until, added + (At(id).ReplayPause?.Total ?? TimeSpan.Zero));
        Update(id, s => s with { ReplayPause = pause, Locks = Extended(s.Locks, until - stepFrom) });
        pausedFor = until - context.Now;

        DateTimeOffset NotBeforeNow(DateTimeOffset? time) => time > context.Now ? time.Value : context.Now;
    }

    /// <summary>Extends a hold limit, at most to the longest that a plan may name, because other runs may wait for the lock.</summary>
    private LockHold? Extended(LockHold? hold, TimeSpan by) =>
        hold is { EndsAt: { } end }
        && end > context.Now
        && (hold.RenewedAt ?? hold.GrantedAt) + ReplayPause.MaxLockHold is { } latest
        && end < latest
            ? hold with
            {
                EndsAt = Earlier(end + by, latest),
            }
            : hold;
}
