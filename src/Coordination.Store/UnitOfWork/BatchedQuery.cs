namespace Coordination.Store;

/// <summary>
/// Answers concurrent requests with one statement. If that statement fails, each caller repeats its own request separately, so that one bad or
/// blocked request never fails another. A request must therefore be safe to repeat.
/// </summary>
internal sealed class BatchedQuery<TRequest, TRow>
{
    private const int Lanes = 2;
    private const int MaxRequests = 64;

    private readonly Gatherer<Pending> pending;
    private readonly Func<IReadOnlyList<TRequest>, Task<IReadOnlyList<(int Index, TRow Row)>>> together;
    private readonly Func<TRequest, CancellationToken, Task<IReadOnlyList<TRow>>>? separately;

    /// <param name="together">Returns the rows of all requests, each with the index of its request.</param>
    /// <param name="separately">Returns the rows of one request. Omit it if no request can cause a failure: every caller then gets the error.</param>
    public BatchedQuery(
        Func<IReadOnlyList<TRequest>, Task<IReadOnlyList<(int Index, TRow Row)>>> together,
        Func<TRequest, CancellationToken, Task<IReadOnlyList<TRow>>>? separately = null
    )
    {
        (this.together, this.separately) = (together, separately);
        pending = new Gatherer<Pending>(Lanes, MaxRequests, TimeProvider.System, RunAsync);
    }

    public async Task<IReadOnlyList<TRow>> QueryAsync(TRequest request, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var one = new Pending(request);
        pending.Add(one);
        return await one.Rows.Task.WaitAsync(cancellationToken).ConfigureAwait(false)
            ?? await separately!(request, cancellationToken).ConfigureAwait(false);
    }

    private async Task RunAsync(IReadOnlyList<Pending> batch)
    {
        ILookup<int, TRow>? rows = null;
        try
        {
            rows = (await together([.. batch.Select(one => one.Request)]).ConfigureAwait(false)).ToLookup(one => one.Index, one => one.Row);
        }
        catch (Exception error) when (separately is null)
        {
            foreach (var one in batch)
            {
                one.Rows.SetException(error);
            }

            return;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // The separate statements report the error to the callers that it concerns.
        }

        foreach (var (index, one) in batch.Index())
        {
            one.Rows.SetResult(rows?[index].ToList());
        }
    }

    private sealed record Pending(TRequest Request)
    {
        public TaskCompletionSource<IReadOnlyList<TRow>?> Rows { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
