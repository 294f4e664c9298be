namespace Coordination.Workers;

/// <summary>The effects an agent has begun and that have not ended: whoever asks for one of them waits for its end.</summary>
internal sealed class CallsUnderWay
{
    private readonly Lock gate = new();
    private readonly Dictionary<string, Task<EffectState>> running = new(StringComparer.Ordinal);

    /// <summary>The agent has ended: what it left running may begin nothing more.</summary>
    private bool closed;

    /// <summary>
    /// Carries the effect out. Callers with the same key take turns in the order of their arrival, so that each is told what a replay would tell it.
    /// </summary>
    public Task<EffectState> JoinAsync(EffectIntent intent, Func<Task<EffectState>> carryOut)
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
                var state = await carryOut().ConfigureAwait(false);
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

    /// <summary>Waits for effects the agent has not waited for: nothing of them may happen after the step's answer.</summary>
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
