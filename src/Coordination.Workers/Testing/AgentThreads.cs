namespace Coordination.Workers;

/// <summary>Counts the threads that are executing a replayed agent, so that a slow thread is not mistaken for an agent that awaits a result.</summary>
internal sealed class AgentThreads
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(5);

    /// <summary>An agent that holds a thread for this long is assumed to block on a result, and is not waited for again.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10);

    // The runtime calls the handler whenever a thread enters or leaves the agent's execution context.
    private static readonly AsyncLocal<AgentThreads?> Current = new(change =>
    {
        change.CurrentValue?.Add(1);
        change.PreviousValue?.Add(-1);
    });

    private int running;
    private volatile bool blocks;

    /// <summary>Executes the agent, counting its threads and those of the tasks that it starts.</summary>
    public async Task<T> TrackAsync<T>(Func<Task<T>> agent)
    {
        Current.Value = this;
        return await agent();
    }

    /// <summary>Waits for the delay, and then until no thread is executing the agent.</summary>
    public async Task IdleAfterAsync(TimeSpan delay)
    {
        Current.Value = null;
        // Always yields, because the caller's thread is one of the agent's.
        await Task.Delay(delay, TimeProvider.System).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var started = TimeProvider.System.GetTimestamp();
        while (!blocks && Volatile.Read(ref running) > 0)
        {
            await Task.Delay(PollInterval, TimeProvider.System);
            if (TimeProvider.System.GetElapsedTime(started) > MaxWait)
            {
                blocks = true;
            }
        }
    }

    private void Add(int threads) => Interlocked.Add(ref running, threads);
}
