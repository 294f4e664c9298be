using System.Runtime.CompilerServices;

namespace Coordination.Workers;

// The live feed.
public sealed partial class AgentConversation<TInput, TOutput>
{
    /// <summary>Follows all turns until it is cancelled. It can begin before the first message.</summary>
    /// <remarks>
    /// Each turn has up to three lasting events, which have a name but no step: <c>input</c> and <c>reply</c> are
    /// <see cref="FeedEventKind.Replaced"/> events with JSON as their text, and <c>end</c> is a <see cref="FeedEventKind.Run"/> event with the
    /// turn's status. The events of the current turn's run, such as published text, are provisional: a reader that reaches a turn after its end
    /// does not get them. After a <see cref="FeedEventKind.Gap"/> with the reason <c>deleted</c>, discard all earlier events.
    /// </remarks>
    /// <param name="after">The cursor of the last event that the caller has seen; null starts at the first turn.</param>
    /// <param name="cancellationToken">Stops watching.</param>
    /// <exception cref="FormatException">The cursor is not from a conversation's feed.</exception>
    /// <exception cref="TimeoutException">The database is unavailable for 10 minutes.</exception>
    public IAsyncEnumerable<FeedEvent> WatchAsync(string? after = null, CancellationToken cancellationToken = default) =>
        FollowAsync(ConversationCursor.Parse(after), cancellationToken);

    private async IAsyncEnumerable<FeedEvent> FollowAsync(
        ConversationCursor cursor,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var watch = new ConversationWatch(
            token => ExplainedAsync(runs.Feeds.HeadAsync(identity, token)),
            ReadAfterAsync,
            runs.Feeds,
            cursor
        );
        await foreach (var happened in watch.FollowAsync(cancellationToken).ConfigureAwait(false))
            yield return happened;
    }
}
