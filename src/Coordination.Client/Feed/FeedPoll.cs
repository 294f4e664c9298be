namespace Coordination.Client;

/// <summary>
/// Serves all readers of this process with one repeated query; none runs without readers. A reader asks for its next page only when it has consumed the last one, so
/// a slow reader holds one page and delays nobody.
/// </summary>
internal sealed class FeedPoll<TRequest, TPage>(
    Func<IReadOnlyList<TRequest>, CancellationToken, Task<TPage?[]>> read,
    Func<TPage, bool> isFull,
    TimeProvider time
)
    where TRequest : notnull
    where TPage : class
{
    private const int MaxRequests = 200;
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(40);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private Dictionary<TRequest, TaskCompletionSource<TPage?>> waiting = [];
    private bool isPolling;

    /// <summary>Returns the page that the next poll finds, or null if this login sees no such feed.</summary>
    public Task<TPage?> NextAsync(TRequest request, CancellationToken cancellationToken)
    {
        lock (gate)
        {
            if (!waiting.TryGetValue(request, out var page))
            {
                waiting[request] = page = new(TaskCreationOptions.RunContinuationsAsynchronously);
            }

            if (!isPolling)
            {
                isPolling = true;
                _ = Detached.Run(PollAsync);
            }

            return page.Task.WaitAsync(cancellationToken);
        }
    }

    private async Task PollAsync()
    {
        while (Take() is { } requests)
        {
            var (started, isBehind) = (time.GetTimestamp(), false);
            foreach (var some in requests.Chunk(MaxRequests))
            {
                try
                {
                    var pages = await read([.. some.Select(one => one.Key)], CancellationToken.None);
                    foreach (var (request, page) in some.Zip(pages))
                    {
                        isBehind |= page is not null && isFull(page);
                        request.Value.SetResult(page);
                    }
                }
                catch (Exception error)
                {
                    Array.ForEach(some, request => request.Value.TrySetException(error));
                }
            }

            // Pause at least as long as the query took, so that a slow database is polled less often.
            var took = time.GetElapsedTime(started);
            var pause = Math.Clamp(
                isBehind ? took.Ticks : Math.Max(took.Ticks, Pace.Ticks),
                TimeSpan.TicksPerMillisecond,
                LongestPause.Ticks
            );
            await Task.Delay(TimeSpan.FromTicks(pause), time, CancellationToken.None);
        }
    }

    private Dictionary<TRequest, TaskCompletionSource<TPage?>>? Take()
    {
        lock (gate)
        {
            isPolling = waiting.Count > 0;
            (var taken, waiting) = (waiting, []);
            return isPolling ? taken : null;
        }
    }
}
