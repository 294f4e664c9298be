namespace Coordination.Workers;

/// <summary>Tracks an agent's effects in flight. A second request for one of them waits until it ends.</summary>
internal sealed class CallsInFlight
{
    private readonly Lock gate = new();
    private readonly Dictionary<string, Task<EffectState>> running = new(StringComparer.Ordinal);

    /// <summary>The agent has returned, so tasks that it left running may start no more effects.</summary>
    private bool closed;

    /// <summary>Executes the effect. Callers with the same key take turns in order of arrival, so that each gets the result that a replay would give it.</summary>
    public Task<EffectState> JoinAsync(EffectIntent intent, Func<Task<EffectState>> execute)
    {
        var mine = new TaskCompletionSource<EffectState>(TaskCreationOptions.RunContinuationsAsynchronously);
        Task? previous;
        lock (gate)
        {
            if (closed)
            {
                throw new InvalidOperationException(
                    $"Effect {intent.Tool.Id} was asked for after the agent had returned: await what the agent starts."
                );
            }

            previous = running.GetValueOrDefault(intent.Key);
            running[intent.Key] = mine.Task;
        }

        _ = RunAsync();
        return mine.Task;

        async Task RunAsync()
        {
            try
            {
                await (previous ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                var state = await execute().ConfigureAwait(false);
                Leave();
                mine.SetResult(state);
            }
            catch (Exception error)
            {
                Leave();
                mine.SetException(error);
            }
        }

        void Leave()
        {
            lock (gate)
            {
                if (running[intent.Key] == mine.Task)
                {
                    running.Remove(intent.Key);
                }
            }
        }
    }

    /// <summary>Waits for effects that the agent did not await, so that none of them happens after the step's reply.</summary>
    public async Task DrainAsync()
    {
        while (true)
        {
            List<Task> left;
            lock (gate)
            {
                left = [.. running.Values];
                if (left.Count == 0)
                {
                    closed = true;
                    return;
                }
            }

            foreach (var task in left)
            {
                await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }
}
