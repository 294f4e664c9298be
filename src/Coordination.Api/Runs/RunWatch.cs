using Coordination.Sagas.Runs;
using Microsoft.Extensions.Hosting;

namespace Coordination.Api;

/// <summary>
/// Reads runs for all requests of this process. Concurrent reads share a query, and all waiting requests share one poll, so a request that waits
/// makes no statement of its own. A run that ends in this process is read at once.
/// </summary>
internal sealed class RunWatch
{
    private static readonly TimeSpan UsualAcceptance = TimeSpan.FromMilliseconds(10);

    private readonly Reads reads;
    private readonly TimeProvider time;
    private readonly RunFeeds feeds;
    private readonly TimeSpan keepEnded;
    private readonly CancellationToken stopping;
    private readonly BatchedQuery<Guid, RunSnapshot> current;
    private readonly FeedPoll<Guid, RunSnapshot> poll;
    private readonly Lock gate = new();
    private readonly Dictionary<Guid, List<TaskCompletionSource>> endListeners = [];

    public RunWatch(
        Reads reads,
        Workers.RunClient runs,
        EndsHere ends,
        TimeProvider time,
        IHostApplicationLifetime lifetime,
        RunsOptions? host = null
    )
    {
        (this.reads, this.time, feeds) = (reads, time, runs.Feeds);
        (keepEnded, stopping) = ((host ?? new RunsOptions()).KeepEnded, lifetime.ApplicationStopping);
        current = new(async ids => [.. (await QueryAsync(ids, CancellationToken.None)).Index()]);
        poll = new(async (ids, token) => await QueryAsync(ids, token), _ => false, time);
        ends.Ended += OnEnded;
    }

    /// <summary>Waits end at shutdown, so that callers get a handle and do not delay it.</summary>
    public bool IsStopping => stopping.IsCancellationRequested;

    public async Task<RunSnapshot> ReadAsync(Guid id, CancellationToken cancellationToken) =>
        (await current.QueryAsync(id, cancellationToken))[0];

    /// <summary>Returns the first snapshot of another revision; null after the timeout, or at shutdown.</summary>
    public Task<RunSnapshot?> ChangeAsync(Guid id, RunRevision known, TimeSpan timeout, CancellationToken cancellationToken) =>
        UntilAsync(id, snapshot => snapshot.Revision != known, timeout, cancellationToken);

    /// <summary>As <see cref="UntilAsync"/>, for a host's acceptance, which usually precedes the next poll.</summary>
    public async Task<RunSnapshot?> UntilSoonAsync(
        Guid id,
        Func<RunSnapshot, bool> condition,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        await Task.Delay(UsualAcceptance, time, cancellationToken);
        var first = await ReadAsync(id, cancellationToken);
        return condition(first) ? first : await UntilAsync(id, condition, timeout, cancellationToken);
    }

    /// <summary>Returns the first snapshot that meets a condition; null after the timeout, or at shutdown.</summary>
    public async Task<RunSnapshot?> UntilAsync(
        Guid id,
        Func<RunSnapshot, bool> condition,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        using var late = new CancellationTokenSource(timeout > TimeSpan.Zero ? timeout : TimeSpan.Zero, time);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(late.Token, stopping, cancellationToken);
        var (started, listener, token) = (time.GetTimestamp(), Listen(id), over.Token);
        try
        {
            for (var ended = listener.Task; ; )
            {
                token.ThrowIfCancellationRequested();
                var next = PollAsync();
                if (ended is not null && await Task.WhenAny(next, ended) == ended)
                    (next, ended) = (ReadAsync(id, token), null);
                if (condition(await next))
                    return await next;
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return null;
        }
        finally
        {
            Forget(id, listener);
        }

        async Task<RunSnapshot> PollAsync()
        {
            await feeds.PauseIfIdleAsync(started, token);
            return (await poll.NextAsync(id, token))!;
        }
    }

    private async Task<RunSnapshot[]> QueryAsync(IReadOnlyList<Guid> ids, CancellationToken cancellationToken)
    {
        var rows = await reads.QueryOftenAsync(
            RunSnapshot.Query([.. ids.Distinct()]),
            row => RunSnapshot.Read(row, keepEnded),
            cancellationToken
        );
        var byId = rows.ToDictionary(snapshot => snapshot.Id);
        return [.. ids.Select(id => byId[id])];
    }

    private TaskCompletionSource Listen(Guid id)
    {
        var listener = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (gate)
        {
            if (!endListeners.TryAdd(id, [listener]))
                endListeners[id].Add(listener);
        }
        return listener;
    }

    private void Forget(Guid id, TaskCompletionSource listener)
    {
        lock (gate)
        {
            if (endListeners[id].Remove(listener) && endListeners[id] is [])
                endListeners.Remove(id);
        }
    }

    private void OnEnded(Guid id)
    {
        lock (gate)
            endListeners.GetValueOrDefault(id)?.ForEach(listener => listener.TrySetResult());
    }
}
