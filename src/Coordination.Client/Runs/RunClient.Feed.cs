namespace Coordination.Workers;

// The live feed.
public sealed partial class RunClient
{
    private readonly RunFeeds feeds;

    internal RunFeeds Feeds => feeds;

    /// <summary>Follows a run and its descendants, and ends after the run's <see cref="FeedEventKind.End"/> event.</summary>
    /// <param name="runId">The run.</param>
    /// <param name="after">The cursor of the last event that the caller has seen; null starts at the beginning.</param>
    /// <param name="cancellationToken">Stops watching.</param>
    /// <exception cref="FormatException">The cursor is malformed or belongs to another run.</exception>
    /// <exception cref="TimeoutException">The run stays unknown for 30 seconds, its submission is a dead letter, or the database is unavailable for 10 minutes.</exception>
    public IAsyncEnumerable<FeedEvent> WatchAsync(Guid runId, string? after = null, CancellationToken cancellationToken = default) =>
        WatchFeedAsync(runId, after, withText: true, cancellationToken);

    /// <summary>As <see cref="WatchAsync"/>. Without text there are no <c>Text</c> and <c>Replaced</c> events, and no event has a <see cref="FeedEvent.Text"/>.</summary>
    internal IAsyncEnumerable<FeedEvent> WatchFeedAsync(Guid runId, string? after, bool withText, CancellationToken cancellationToken) =>
        feeds.WatchAsync(runId, after, withText, cancellationToken);

    /// <summary>Checks whether a watch can begin. It waits up to two seconds for an unknown run, whose submission may be in the broker.</summary>
    internal Task<FeedCheck> CheckFeedAsync(Guid runId, string? after, CancellationToken cancellationToken) =>
        feeds.CheckAsync(runId, after, cancellationToken);
}
