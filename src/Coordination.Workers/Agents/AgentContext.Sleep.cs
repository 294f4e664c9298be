namespace Coordination.Workers;

public abstract partial class AgentContext
{
    internal static readonly TimeSpan LongestSleep = TimeSpan.FromDays(366);

    /// <summary>
    /// Sleeps durably. The step is suspended: it releases its slot, uses up no attempt, survives restarts, and runs again from its first line when the
    /// sleep ends. This call then returns at once. The run's deadline still applies.
    /// </summary>
    /// <param name="duration">Up to 366 days; a negative one counts as zero. The end is recorded at the first call, and a replay ignores this value.</param>
    /// <param name="cancellationToken">Stops waiting while the step has not been suspended.</param>
    /// <exception cref="ArgumentOutOfRangeException">The duration is infinite or longer than 366 days.</exception>
    public Task SleepAsync(TimeSpan duration, CancellationToken cancellationToken = default) =>
        StartSleepAsync(duration, isTimeLimit: false, cancellationToken);

    private Task StartSleepAsync(TimeSpan duration, bool isTimeLimit, CancellationToken cancellationToken)
    {
        if (duration > LongestSleep || duration == Timeout.InfiniteTimeSpan)
        {
            throw new ArgumentOutOfRangeException(nameof(duration), duration, "A sleep must be finite and at most 366 days long.");
        }

        duration = duration > TimeSpan.Zero ? duration : TimeSpan.Zero;
        if (!isTimeLimit && Session.Scheduler.Current.Scope.Replay.IsOver && Session.Journal.Now + duration > Session.Settings.RunDeadline)
        {
            Session.Warn(
                $"A sleep ends after the run's deadline of {Session.Settings.RunDeadline:u}, so the run expires first. Start the run with a later deadline."
            );
        }

        return Session.SleepAsync(duration, isTimeLimit, cancellationToken);
    }

    /// <summary>
    /// Waits for any calls, but no longer than a durable sleep. Unlike <see cref="Task.WhenAny(Task, Task)"/>, it stops waiting for the loser.
    /// Under the defaults 0.7, it cancels a child run that loses and waits for its end. See <see cref="AcceptStandingActs"/> for what that leaves.
    /// </summary>
    /// <param name="name">Names this timeout; 1 to 90 characters.</param>
    /// <param name="limit">As for <see cref="SleepAsync"/>.</param>
    /// <param name="wait">Starts the wait, and passes the token on.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    /// <exception cref="TimeoutException">The limit passed first.</exception>
    public async Task<T> WithTimeoutAsync<T>(
        string name,
        TimeSpan limit,
        Func<CancellationToken, Task<T>> wait,
        CancellationToken cancellationToken = default
    )
    {
        try
        {
            return await LimitAsync(name, limit, wait, cancellationToken);
        }
        catch (TimeoutException passed)
        {
            await CancelChildrenAsync(OverdueChildren(passed), cancellationToken);
            throw;
        }
    }

    /// <summary>Returns the names of the child runs that the caller of <see cref="LimitAsync"/> must cancel.</summary>
    internal List<string> OverdueChildren(TimeoutException passed) =>
        Session.Defaults.GuardsChildRuns && !Suspension.BlocksCaller ? TimeLimits.TakeChildren(passed) : [];

    /// <summary>Like <see cref="WithTimeoutAsync"/>, but leaves the child runs to its caller.</summary>
    internal async Task<T> LimitAsync<T>(
        string name,
        TimeSpan limit,
        Func<CancellationToken, Task<T>> wait,
        CancellationToken cancellationToken
    )
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        ArgumentNullException.ThrowIfNull(wait);
        return await Session.Policy.RaceAsync(
            name,
            limit,
            token => StartSleepAsync(limit, isTimeLimit: true, token),
            wait,
            cancellationToken
        );
    }
}
