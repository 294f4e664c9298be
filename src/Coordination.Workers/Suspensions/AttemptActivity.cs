namespace Coordination.Workers;

/// <summary>
/// Tracks the calls that an attempt has in flight. A child run that has not ended suspends the attempt only once the attempt is idle. Until then its
/// task stays pending, so that parallel branches start their own child runs and the code after <c>Task.WhenAny</c> goes on with the winner.
/// </summary>
internal sealed class AttemptActivity(TimeProvider time)
{
    /// <summary>Lets the agent start the other child runs of a <c>Task.WhenAll</c>.</summary>
    private static readonly TimeSpan ShortestWait = TimeSpan.FromMilliseconds(10);

    /// <summary>How long the agent may take from one result to its next call without counting as idle.</summary>
    private static readonly (TimeSpan Least, TimeSpan Most) Grace = (TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(1));
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private readonly Lock gate = new();
    private readonly List<string> inFlight = [];

    /// <summary>For each waiting child run the effect that started it, if any. That effect cannot end first, so it does not count as work.</summary>
    private readonly List<EffectScope?> waiting = [];
    private long? lastResultAt;

    /// <summary>Counts the call as work until it ends. A child run that waits beside it then gives the agent time for its next call.</summary>
    public async Task<T> TrackAsync<T>(string key, Func<Task<T>> call)
    {
        lock (gate)
        {
            inFlight.Add(key);
        }

        try
        {
            return await call();
        }
        finally
        {
            lock (gate)
            {
                inFlight.Remove(key);
                lastResultAt = waiting.Count > 0 ? time.GetTimestamp() : lastResultAt;
            }
        }
    }

    /// <summary>The agent is about to go on after a wait, which may be the winner of a race.</summary>
    public void WaitEnded()
    {
        lock (gate)
        {
            lastResultAt = time.GetTimestamp();
        }
    }

    /// <param name="atLeast">How long the wait lasts even if the attempt is idle.</param>
    /// <param name="isOver">Ends the wait although the attempt is not idle.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public async Task IdleAsync(TimeSpan atLeast, Func<bool> isOver, CancellationToken cancellationToken)
    {
        var scope = EffectScope.Current;
        var grace = TimeSpan.FromTicks(Math.Clamp(atLeast.Ticks, Grace.Least.Ticks, Grace.Most.Ticks));
        lock (gate)
        {
            waiting.Add(scope);
        }

        try
        {
            await Task.Delay(atLeast > ShortestWait ? atLeast : ShortestWait, time, cancellationToken);
            while (!IsIdle(grace) && !isOver())
            {
                await Task.Delay(PollInterval, time, cancellationToken);
            }
        }
        finally
        {
            lock (gate)
            {
                waiting.Remove(scope);
            }
        }
    }

    private bool IsIdle(TimeSpan grace)
    {
        lock (gate)
        {
            return (lastResultAt is not { } at || time.GetElapsedTime(at) >= grace)
                && inFlight.TrueForAll(key => waiting.Exists(scope => scope?.Keys.Contains(key) == true));
        }
    }
}
