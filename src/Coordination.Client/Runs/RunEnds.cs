namespace Coordination.Client;

/// <summary>
/// Notifies waiting callers when a run has ended or can never start. One query, repeated many times a second, serves all waiters of this process; none runs without
/// waiters. It needs no bus or dedicated connection, so it works through a pooler. A run that ends in this process is queried immediately.
/// </summary>
internal sealed class RunEnds
{
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan SlowestPace = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan UnavailableDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan DeadLetterPollInterval = TimeSpan.FromSeconds(2);

    private readonly RunQueries queries;
    private readonly TimeProvider time;
    private readonly Lock gate = new();
    private readonly Dictionary<Guid, TaskCompletionSource<RunInfo?>> waiting = [];
    private readonly HashSet<Guid> told = [];
    private TaskCompletionSource bell = NewBell();
    private bool asking;
    private long newestWaitAt;

    public RunEnds(RunQueries queries, TimeProvider time, EndsHere? here = null)
    {
        this.queries = queries;
        this.time = time;
        if (here is not null)
        {
            here.Ended += Hear;
        }
    }

    private static TaskCompletionSource NewBell() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private void Hear(Guid runId)
    {
        lock (gate)
        {
            if (waiting.ContainsKey(runId) && told.Add(runId))
            {
                bell.TrySetResult();
            }
        }
    }

    /// <summary>Waits for the run to end. Returns null after <paramref name="atMost"/>, or if the database rejects the query.</summary>
    /// <exception cref="TimeoutException">The run cannot start, because its submission is a dead letter.</exception>
    public async Task<RunInfo?> WaitAsync(Guid runId, TimeSpan atMost, CancellationToken cancellationToken)
    {
        Task<RunInfo?> end;
        lock (gate)
        {
            if (!waiting.TryGetValue(runId, out var known))
            {
                waiting[runId] = known = new TaskCompletionSource<RunInfo?>(TaskCreationOptions.RunContinuationsAsynchronously);
                // A new wait does not inherit the slow pace of older ones.
                _ = asking && CurrentPace() > Pace && bell.TrySetResult();
                newestWaitAt = time.GetTimestamp();
            }

            end = known.Task;
            if (!asking)
            {
                asking = true;
                _ = Detached.Run(AskAsync);
            }
        }

        using var late = new CancellationTokenSource(atMost > TimeSpan.Zero ? atMost : TimeSpan.Zero, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellationToken);
        await ((Task)end).WaitAsync(either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (end.IsCompleted)
        {
            return await end;
        }

        Forget(runId, end);
        cancellationToken.ThrowIfCancellationRequested();
        return null;
    }

    private async Task AskAsync()
    {
        var (polledAt, asked, pause) = (time.GetTimestamp(), 0L, TimeSpan.Zero);
        while (true)
        {
            Guid[] runs;
            Task ringing;
            lock (gate)
            {
                if (waiting.Count == 0)
                {
                    asking = false;
                    return;
                }

                // Between two polls of all runs, query only the runs that are known to have ended in this process.
                var aboutAll = told.Count == 0 || asked == 0 || time.GetElapsedTime(asked) >= pause;
                runs = aboutAll ? [.. waiting.Keys] : [.. told.Where(waiting.ContainsKey)];
                asked = aboutAll ? time.GetTimestamp() : asked;
                told.Clear();
                bell = NewBell();
                ringing = bell.Task;
            }

            var begun = time.GetTimestamp();
            try
            {
                foreach (var run in runs.Length == 0 ? [] : await queries.EndedAsync(runs, CancellationToken.None))
                {
                    Take(run.RunId)?.TrySetResult(run);
                }

                if (time.GetElapsedTime(polledAt) > DeadLetterPollInterval)
                {
                    polledAt = time.GetTimestamp();
                    foreach (var letter in await queries.ParkedAsync(runs, CancellationToken.None))
                    {
                        Take(letter.RunId)?.TrySetException(letter.ToException());
                    }
                }

                // Pause as long as the query took, within limits, so that a slow database is polled less often.
                var took = time.GetElapsedTime(begun);
                var pace = CurrentPace();
                pause =
                    took < pace ? pace
                    : took < UnavailableDelay ? took
                    : UnavailableDelay;
            }
            catch (Exception error) when (error is not OutOfMemoryException)
            {
                pause = UnavailableDelay;
                await Task.Delay(pause, time);
                // Waiting does not fix a wrong password or a missing table. Release the waiters, so that each queries for itself and reports the error.
                foreach (var run in Outage.Is(error) ? [] : runs)
                {
                    Take(run)?.TrySetResult(null);
                }
            }

            var rest = pause - time.GetElapsedTime(asked);
            if (rest > TimeSpan.Zero)
            {
                await ringing.WaitAsync(rest, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>The pause grows with the age of the newest wait, so that it prolongs a wait by a twentieth at most.</summary>
    private TimeSpan CurrentPace() =>
        TimeSpan.FromTicks(Math.Clamp(time.GetElapsedTime(Volatile.Read(ref newestWaitAt)).Ticks / 20, Pace.Ticks, SlowestPace.Ticks));

    private TaskCompletionSource<RunInfo?>? Take(Guid runId)
    {
        lock (gate)
        {
            return waiting.Remove(runId, out var end) ? end : null;
        }
    }

    /// <summary>Removes the shared wait. Other callers that wait for the same run receive null, and give up or wait again.</summary>
    private void Forget(Guid runId, Task<RunInfo?> end)
    {
        lock (gate)
        {
            if (waiting.TryGetValue(runId, out var known) && ReferenceEquals(known.Task, end))
            {
                waiting.Remove(runId);
                known.TrySetResult(null);
            }
        }
    }
}
