namespace Coordination.Workers;

public abstract partial class AgentContext
{
    private static readonly TimeSpan LongestSleep = TimeSpan.FromDays(366);

    /// <summary>
    /// Sleeps durably. The step is suspended: it releases its slot, uses up no attempt, survives restarts, and runs again from its first line when the
    /// sleep ends. This call then returns at once. The run's deadline still applies.
    /// </summary>
    /// <param name="duration">Up to 366 days; a negative one counts as zero. The end is recorded at the first call, and a replay ignores this value.</param>
    /// <param name="cancellationToken">Stops waiting while the step has not been suspended.</param>
    /// <exception cref="ArgumentOutOfRangeException">The duration is infinite or longer than 366 days.</exception>
    public Task SleepAsync(TimeSpan duration, CancellationToken cancellationToken = default)
    {
        if (duration > LongestSleep || duration == Timeout.InfiniteTimeSpan)
        {
            throw new ArgumentOutOfRangeException(nameof(duration), duration, "A sleep must be finite and at most 366 days long.");
        }

        return SleepUntilAsync(Session.Values.EndOfSleep(duration > TimeSpan.Zero ? duration : TimeSpan.Zero), cancellationToken);
    }

    private protected virtual Task SleepUntilAsync(DateTimeOffset end, CancellationToken cancellationToken) =>
        Session.SleepUntilAsync(end, cancellationToken);
}
