using System.Diagnostics;
using Coordination.Host.Serving;
using Coordination.Workers;

namespace Coordination.Host.Runs;

/// <summary>Reads a run's feed in slices of time, between which a command prints other things. An operator's first text is audited.</summary>
internal sealed class FeedReader(AdminClient admin, Guid runId, string? after, CancellationToken cancellationToken) : IAsyncDisposable
{
    private readonly CancellationTokenSource reading = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
    private IAsyncEnumerator<FeedEvent>? events;
    private Task<bool> next = Task.FromResult(false);
    private bool isAudited;

    /// <summary>The last event that was handled.</summary>
    public FeedEvent? Last { get; private set; }

    /// <summary>Handles events for this long, or until the feed ends.</summary>
    /// <returns>Whether more may follow.</returns>
    public async Task<bool> ReadAsync(TimeSpan time, Action<FeedEvent> handle)
    {
        if (events is null)
        {
            events = admin.Runs.WatchAsync(runId, after, reading.Token).GetAsyncEnumerator(reading.Token);
            next = events.MoveNextAsync().AsTask();
        }

        var started = Stopwatch.GetTimestamp();
        for (var left = time; left > TimeSpan.Zero; left = time - Stopwatch.GetElapsedTime(started))
        {
            await ((Task)next).WaitAsync(left, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            if (!next.IsCompleted)
                break;
            if (!await next)
                return false;
            if (!isAudited && !admin.IsTeam && events.Current is { Kind: FeedEventKind.Text or FeedEventKind.Replaced })
            {
                var viewer = AdminClient.User;
                await admin.AuditTrail.WriteAsync(
                    new(viewer, AuditKind.PayloadRead, $"live text of run {runId}", runId, "done"),
                    cancellationToken
                );
                isAudited = true;
            }
            handle(events.Current);
            Last = events.Current;
            next = events.MoveNextAsync().AsTask();
        }
        return true;
    }

    public async ValueTask DisposeAsync()
    {
        await reading.CancelAsync();
        await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (events is not null)
            await events.DisposeAsync();
        reading.Dispose();
    }
}
