using System.Runtime.CompilerServices;
using Coordination.Client;
using Coordination.Workers;

namespace Coordination.AspNetCore;

/// <summary>Removes what is meant for staff from the events of a conversation. Its reader learns that a turn waits or fails, but not why.</summary>
internal static class CustomerEvents
{
    public static async IAsyncEnumerable<FeedEvent> OfAsync(
        IAsyncEnumerable<FeedEvent> events,
        Func<FeedEvent, Task<bool>> admitQuestion,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        await foreach (var happened in events.WithCancellation(cancellationToken))
            yield return happened.Kind == FeedEventKind.Question && await admitQuestion(happened) ? happened : Bare(happened);
    }

    private static FeedEvent Bare(FeedEvent happened) =>
        happened.Kind switch
        {
            FeedEventKind.Text or FeedEventKind.Replaced or FeedEventKind.Gap => happened,
            // A step that ends while it is suspended reports the worker's note as its progress, and that note may quote an error.
            FeedEventKind.Progress when happened.Text?.StartsWith(FeedRow.WaitNote, StringComparison.Ordinal) is not true => happened,
            _ => happened with { Text = null, Reason = null, QuestionId = null, BallotId = null },
        };
}
