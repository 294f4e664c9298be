using System.Runtime.CompilerServices;

namespace Coordination.Client;

/// <summary>
/// One reader of a conversation's feed. Inputs, replies and ends come from the turns' rows, so they outlive the runs. Only the current turn's run is followed.
/// </summary>
internal sealed class ConversationWatch(
    Func<CancellationToken, Task<ConversationHead?>> readHead,
    Func<int, int, CancellationToken, Task<IReadOnlyList<StoredTurn>>> readTurns,
    RunFeeds feeds,
    ConversationCursor startAfter
)
{
    private const int PageSize = 200;
    private ConversationCursor cursor = startAfter;

    /// <summary>The run of the turn after the cursor's last end, if that turn was open at the last poll.</summary>
    private Guid? openRun;

    public async IAsyncEnumerable<FeedEvent> FollowAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await CallerContext.Leave();
        for (var activeAt = feeds.Time.GetTimestamp(); ; await feeds.PauseIfIdleAsync(activeAt, cancellationToken))
        {
            await foreach (var happened in PollAsync(cancellationToken))
            {
                cancellationToken.ThrowIfCancellationRequested();
                yield return happened with
                {
                    Cursor = cursor.Format(),
                };
                await CallerContext.Leave();
                activeAt = feeds.Time.GetTimestamp();
            }
        }
    }

    /// <summary>Yields what one poll finds, and moves the cursor before each event.</summary>
    private async IAsyncEnumerable<FeedEvent> PollAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var head = await readHead(cancellationToken);
        // A cursor can be ahead of a database that was restored.
        if (
            cursor.Sent > 0
            && (head is null || head.Id != cursor.Conversation || head.LastTurn < cursor.Sent || head.SettledTurn < cursor.Ended)
        )
        {
            (cursor, openRun) = (default, null);
            yield return new FeedEvent
            {
                Cursor = "",
                Kind = FeedEventKind.Gap,
                RunId = Guid.Empty,
                At = feeds.Time.GetUtcNow(),
                Reason = "deleted",
            };
        }

        if (head is null || head.LastTurn == cursor.Ended)
            yield break;

        if (openRun is null || head.SettledTurn > cursor.Ended)
        {
            await foreach (var happened in CatchUpAsync(head, cancellationToken))
                yield return happened;
        }

        if (openRun is not { } run)
            yield break;

        foreach (var row in await RowsAsync(run, cancellationToken))
            yield return Live(row);

        // The current turn may wait for days, so the messages behind it are shown at once.
        foreach (var turn in await TurnsAsync(head, cursor.Sent, head.LastTurn, cancellationToken))
            yield return Input(turn);
    }

    /// <summary>Yields a page of the turns that have ended, and the input of the current one.</summary>
    private async IAsyncEnumerable<FeedEvent> CatchUpAsync(
        ConversationHead head,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        openRun = null;
        foreach (var turn in await TurnsAsync(head, cursor.Ended, head.SettledTurn + 1, cancellationToken))
        {
            if (turn.Number > cursor.Sent)
                yield return Input(turn);

            if (turn.Number > head.SettledTurn)
            {
                openRun = turn.RunId;
                yield break;
            }

            // A reader that has a part of the run's events gets the rest.
            while (cursor.Position > 0 && await RowsAsync(turn.RunId, cancellationToken) is [_, ..] rows)
            {
                foreach (var row in rows)
                    yield return Live(row);
            }

            if (turn.Status == TurnStatus.Completed && cursor.Position != ConversationCursor.AfterReply)
            {
                cursor = cursor with { Position = ConversationCursor.AfterReply };
                yield return EventOf(turn, FeedEventKind.Replaced, "reply") with
                {
                    Text = turn.Reply ?? "null",
                };
            }

            cursor = cursor with { Ended = turn.Number, Position = 0 };
            yield return EventOf(turn, FeedEventKind.Run, "end") with
            {
                Status = turn.Status.ToString().ToLowerInvariant(),
            };
        }
    }

    private async Task<IEnumerable<StoredTurn>> TurnsAsync(ConversationHead head, int after, int last, CancellationToken cancellationToken)
    {
        if (last <= after)
            return [];

        var turns = await feeds.DuringOutagesAsync(
            () => readTurns(after, Math.Min(last - after, PageSize), cancellationToken),
            cancellationToken
        );
        // The key may belong to a new conversation by now.
        return turns.Where(turn => turn.ConversationId == head.Id);
    }

    /// <summary>Returns the next events of a turn's run, up to but without its end.</summary>
    private async Task<List<FeedRow>> RowsAsync(Guid run, CancellationToken cancellationToken) =>
        await feeds.PageAsync(run, cursor.Position, cancellationToken) is { } page
            ? [.. page.Rows.TakeWhile(row => !row.EndsRun || row.Event.RunId != run)]
            : [];

    private FeedEvent Input(StoredTurn turn)
    {
        cursor = cursor with { Conversation = turn.ConversationId, Sent = turn.Number };
        return EventOf(turn, FeedEventKind.Replaced, "input") with { At = turn.SentAt, Text = turn.Input };
    }

    private FeedEvent Live(FeedRow row)
    {
        cursor = cursor with { Position = row.Number };
        // A plan's name could be mistaken for "input", "reply" or "end".
        return row.Event with { Turn = cursor.Ended + 1, Name = row.Event.StepId is null ? null : row.Event.Name };
    }

    private static FeedEvent EventOf(StoredTurn turn, FeedEventKind kind, string name) =>
        new()
        {
            Cursor = "",
            Kind = kind,
            RunId = turn.RunId,
            Turn = turn.Number,
            Name = name,
            At = turn.EndedAt ?? turn.SentAt,
        };
}
