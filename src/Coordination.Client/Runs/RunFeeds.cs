using System.Runtime.CompilerServices;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Follows the live feeds of runs, from before a run is admitted to its end.</summary>
internal sealed class RunFeeds(IUnitOfWorkFactory units, RunQueries queries, RunResults results, TimeProvider time)
{
    /// <summary>How long a submission may take from the outbox to its admission.</summary>
    private static readonly TimeSpan LongestAdmission = TimeSpan.FromSeconds(30);

    /// <summary>How long a check waits for an unknown run, because the database has no trace of a submission that is in the broker.</summary>
    private static readonly TimeSpan UsualAdmission = TimeSpan.FromSeconds(2);

    /// <summary>How long a watch waits for the database, or for a host to take the submission.</summary>
    private static readonly TimeSpan LongestOutage = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan OutagePause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan IdleAfter = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan IdlePace = TimeSpan.FromMilliseconds(200);

    private readonly FeedPoll<FeedRequest, FeedPage> poll = new(
        FeedStore.Of(units).ReadAsync,
        page => page.Rows.Count == FeedStore.PageSize,
        time
    );

    private readonly FeedPoll<ConversationKey, ConversationHead> heads = new(
        (keys, token) => ConversationHead.ReadAsync(units, keys, token),
        _ => false,
        time
    );

    public TimeProvider Time => time;

    public IAsyncEnumerable<FeedEvent> WatchAsync(Guid runId, string? after, bool withText, CancellationToken cancellationToken) =>
        FollowAsync(runId, after, FeedCursor.Parse(after) ?? throw BadCursor(runId), withText, cancellationToken);

    public async Task<FeedCheck> CheckAsync(Guid runId, string? after, CancellationToken cancellationToken)
    {
        if (FeedCursor.Parse(after) is not { } cursor || !await IsOfRunAsync(runId, after, cancellationToken))
        {
            return FeedCheck.BadCursor;
        }

        var open = cursor.IsEnd ? FeedCheck.Ended : FeedCheck.Open;
        for (var started = time.GetTimestamp(); ; await Task.Delay(IdlePace / 2, time, cancellationToken))
        {
            if (await poll.NextAsync(new FeedRequest(runId, long.MaxValue), cancellationToken) is { } page)
            {
                return cursor.Number > page.Head ? FeedCheck.BadCursor : open;
            }

            var isLate = time.GetElapsedTime(started) >= UsualAdmission;
            if (
                await queries.FindAsync(runId, cancellationToken) is not null
                || (isLate && await queries.IsSubmittedAsync(runId, cancellationToken))
            )
            {
                return open;
            }

            if (isLate)
            {
                return FeedCheck.UnknownRun;
            }
        }
    }

    private async IAsyncEnumerable<FeedEvent> FollowAsync(
        Guid runId,
        string? after,
        FeedCursor cursor,
        bool withText,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        await CallerContext.Leave();
        if (!await DuringOutagesAsync(() => IsOfRunAsync(runId, after, cancellationToken), cancellationToken))
        {
            throw BadCursor(runId);
        }

        var (prefix, position) = (FeedCursor.PrefixOf(runId), cursor.Number);
        var (activeAt, seenAt) = (time.GetTimestamp(), time.GetTimestamp());
        while (!cursor.IsEnd)
        {
            var page = await PageAsync(runId, position, cancellationToken);
            if (page is null)
            {
                if (await DuringOutagesAsync(() => RejectionAsync(runId, cancellationToken), cancellationToken) is { } rejection)
                {
                    yield return rejection with
                    {
                        Cursor = new FeedCursor(0, IsEnd: true).Format(prefix),
                    };
                    yield break;
                }

                var waited = time.GetElapsedTime(activeAt);
                if (
                    waited >= UsualAdmission
                    && waited < LongestOutage
                    && await DuringOutagesAsync(() => queries.IsSubmittedAsync(runId, cancellationToken), cancellationToken)
                )
                {
                    seenAt = time.GetTimestamp();
                }
                else if (time.GetElapsedTime(seenAt) >= LongestAdmission)
                {
                    throw Unknown(runId);
                }

                await Task.Delay(waited < IdleAfter ? waited / 4 : OutagePause, time, cancellationToken);
                continue;
            }

            if (cursor.Number > page.Head)
            {
                throw BadCursor(runId);
            }

            foreach (var (number, endsRun, happened) in page.Rows)
            {
                cancellationToken.ThrowIfCancellationRequested();
                cursor = new FeedCursor(number, endsRun && happened.RunId == page.RunId);
                if (withText || happened.Kind is not (FeedEventKind.Text or FeedEventKind.Replaced))
                {
                    yield return happened with
                    {
                        Cursor = cursor.Format(prefix),
                        Kind = cursor.IsEnd ? FeedEventKind.End : happened.Kind,
                        ErasedAt = cursor.IsEnd
                            ? await DuringOutagesAsync(
                                () => ErasureTime.FindAsync(units, happened.RunId, cancellationToken),
                                cancellationToken
                            )
                            : null,
                        Text = withText ? happened.Text : null,
                        Name = withText || happened.Kind != FeedEventKind.Gap ? happened.Name : null,
                    };
                    await CallerContext.Leave();
                }

                if (cursor.IsEnd)
                {
                    yield break;
                }
            }

            // An empty page shows that the events up to the head belong to other runs of the tree.
            (position, activeAt) = page.Rows.Count > 0 ? (cursor.Number, time.GetTimestamp()) : (Math.Max(position, page.Head), activeAt);
            seenAt = time.GetTimestamp();
            await PauseIfIdleAsync(activeAt, cancellationToken);
        }
    }

    /// <summary>Returns the next page of a run's feed, or null if this login sees no such run.</summary>
    public Task<FeedPage?> PageAsync(Guid runId, long after, CancellationToken cancellationToken) =>
        DuringOutagesAsync(() => poll.NextAsync(new FeedRequest(runId, after), cancellationToken), cancellationToken);

    /// <summary>Returns the head of a conversation from the next poll, or null if this login sees no such conversation.</summary>
    public Task<ConversationHead?> HeadAsync(ConversationKey key, CancellationToken cancellationToken) =>
        DuringOutagesAsync(() => heads.NextAsync(key, cancellationToken), cancellationToken);

    /// <summary>Slows a reader whose last event is old. Idle readers wake together, so that they share a poll.</summary>
    public Task PauseIfIdleAsync(long activeAt, CancellationToken cancellationToken) =>
        time.GetElapsedTime(activeAt) > IdleAfter
            ? Task.Delay(IdlePace - TimeSpan.FromTicks(time.GetUtcNow().Ticks % IdlePace.Ticks), time, cancellationToken)
            : Task.CompletedTask;

    /// <summary>A run shares its cursors with the submissions that joined it.</summary>
    private async Task<bool> IsOfRunAsync(Guid runId, string? cursor, CancellationToken cancellationToken) =>
        FeedCursor.IsOf(runId, cursor)
        || (await JoinedRuns.IdsAsync(units, runId, cancellationToken)).Any(id => FeedCursor.IsOf(id, cursor));

    /// <summary>Returns the end of a run that was rejected; null if it was not.</summary>
    /// <exception cref="TimeoutException">The submission is a dead letter.</exception>
    private async Task<FeedEvent?> RejectionAsync(Guid runId, CancellationToken cancellationToken) =>
        await results.FindAsync(runId, cancellationToken) switch
        {
            { Status: "rejected" } run => new FeedEvent
            {
                Cursor = "",
                Kind = FeedEventKind.End,
                RunId = runId,
                At = time.GetUtcNow(),
                Status = run.Status,
                Reason = run.Reason,
                ErasedAt = run.ErasedAt,
            },
            null when await queries.ParkedAsync([runId], cancellationToken) is [var letter, ..] => throw letter.ToException(),
            _ => null,
        };

    public async Task<T> DuringOutagesAsync<T>(Func<Task<T>> read, CancellationToken cancellationToken)
    {
        for (var started = time.GetTimestamp(); ; await Task.Delay(OutagePause, time, cancellationToken))
        {
            try
            {
                return await read();
            }
            catch (Exception error) when (Outage.Is(error))
            {
                if (time.GetElapsedTime(started) >= LongestOutage)
                {
                    throw new TimeoutException($"The database has not responded for {LongestOutage.TotalMinutes} minutes.", error);
                }
            }
        }
    }

    private static FormatException BadCursor(Guid runId) =>
        new($"The cursor is malformed or does not belong to run {runId}. Pass the cursor of one of its events, or none to start again.");

    private static TimeoutException Unknown(Guid runId) =>
        new($"Run {runId} is not known. It was never submitted, has been deleted or belongs to another team, or no host is running.");
}
