using System.Runtime.CompilerServices;
using System.Text.Json;
using Coordination.Workers;

namespace Coordination.Api;

/// <summary>
/// Follows a turn for the chat protocols. It reads the turn's state, then the feed up to its head, and only then reports how the text differs from
/// the reader's. A question or the end therefore follows all text before it, and a reader needs no cursor to resume.
/// </summary>
internal sealed class TurnStream(ToolRuns toolRuns, RunWatch watch, ToolConversations conversations, RunClient runs, TimeProvider time)
{
    /// <summary>The feed does not show every change of state, for example the rejection of a turn that has no run.</summary>
    private static readonly TimeSpan StateInterval = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan AdmissionPause = TimeSpan.FromMilliseconds(200);

    /// <summary>Ends with <see cref="TurnEvent.Asked"/> or <see cref="TurnEvent.Ended"/>. The text of a completed turn is then its reply.</summary>
    /// <param name="caller">The caller, who is known to have access to the turn.</param>
    /// <param name="tool">The agent's entry.</param>
    /// <param name="runId">The turn's run, which need not have been accepted.</param>
    /// <param name="cancellationToken">Stops following. The turn continues.</param>
    public async IAsyncEnumerable<TurnEvent> FollowAsync(
        Caller caller,
        ServedTool tool,
        Guid runId,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var (text, position, hasStarted) = (new TurnText(), 0L, false);
        var (children, waitsForStaff) = (new Dictionary<Guid, TurnText>(), false);
        var (activeAt, readAt) = (time.GetTimestamp(), (long?)null);
        TurnEvent? last = null;
        RunSnapshot? snapshot = null;
        ToolRun? state = null;
        while (true)
        {
            if (last is null && (readAt is null || time.GetElapsedTime(readAt.Value) >= StateInterval))
            {
                // The streams wake together after the feed's poll, so they share this read.
                var now = await runs.Feeds.DuringOutagesAsync(() => watch.ReadAsync(runId, cancellationToken), cancellationToken);
                if (now.Revision != snapshot?.Revision || state?.HasClaimedQuestion is true)
                    (last, state) = await runs.Feeds.DuringOutagesAsync(
                        () => LastEventAsync(caller, tool, runId, cancellationToken),
                        cancellationToken
                    );
                (snapshot, waitsForStaff) = (now, last is null && state is { NeedsPerson: true, Status: RunInfo.Running });
                readAt = time.GetTimestamp();
            }

            if (last is TurnEvent.Ended { Outcome: { Error: null, Output: { } output } })
            {
                text.Replace(ChatText.ReplyOf(tool, output));
            }
            else if (await runs.Feeds.PageAsync(runId, position, cancellationToken) is { } page)
            {
                foreach (var (number, _, happened) in page.Rows)
                {
                    (position, activeAt) = (number, time.GetTimestamp());
                    if (happened.RunId == page.RunId)
                        text.Apply(happened);
                    else if (tool.Chat!.ChildText && happened.Text is not null)
                        (children[happened.RunId] = children.GetValueOrDefault(happened.RunId) ?? new()).Apply(happened);
                    if (
                        happened.Kind is FeedEventKind.Run or FeedEventKind.Question
                        || (waitsForStaff && happened.Kind == FeedEventKind.Step)
                    )
                        readAt = null;
                    if (happened.Kind == FeedEventKind.Step && !hasStarted)
                    {
                        hasStarted = true;
                        yield return new TurnEvent.Started();
                    }
                }

                if (page.Rows.Count > 0 && position < page.Head)
                    continue;
            }
            else if (last is null)
            {
                await Task.Delay(AdmissionPause, time, cancellationToken);
            }

            if (text.TakeChange() is { } change)
                yield return change;
            if (last is not null)
            {
                yield return last is TurnEvent.Asked asked
                    ? asked with
                    {
                        TextOfChild = id => children.GetValueOrDefault(id)?.Whole ?? "",
                    }
                    : last;
                yield break;
            }

            yield return new TurnEvent.CaughtUp(
                id => children.GetValueOrDefault(id)?.Whole ?? "",
                waitsForStaff,
                new TurnProgress(snapshot!.Revision, snapshot.JournalHead, position)
            );
            await runs.Feeds.PauseIfIdleAsync(activeAt, cancellationToken);
        }
    }

    /// <summary>Returns no event while the turn neither has ended nor waits for the caller.</summary>
    private async Task<(TurnEvent? Last, ToolRun? State)> LastEventAsync(
        Caller caller,
        ServedTool tool,
        Guid runId,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var run = await toolRuns.StateAsync(caller, $"{runId}", TimeSpan.Zero, cancellationToken);
            if (run.Outcome is { } outcome)
                return (new TurnEvent.Ended(outcome), run);
            return run is { Questions.Count: > 0, Status: RunInfo.Running } ? (new TurnEvent.Asked(run.Questions), run) : (null, run);
        }
        catch (ToolRefusal refusal) when (refusal.Code is RefusalCode.NotFound or RefusalCode.Gone)
        {
            return (await EndWithoutRunAsync(caller, tool, runId, cancellationToken), null);
        }
    }

    private async Task<TurnEvent?> EndWithoutRunAsync(Caller caller, ServedTool tool, Guid runId, CancellationToken cancellationToken)
    {
        // A turn outlives its run, a rejected one never had a run, and with shared keys the run may be another caller's.
        if (await conversations.FindByRunAsync(caller, tool, runId, cancellationToken) is not var (conversation, turn))
            return new TurnEvent.Ended(new RunOutcome("cancelled", null, "The conversation has been deleted."));
        if (turn.EndedAt is null)
            return null;
        var status = JsonNamingPolicy.CamelCase.ConvertName($"{turn.Status}");
        if (turn.Status != TurnStatus.Completed)
            return new TurnEvent.Ended(new RunOutcome(status, null, $"The turn ended as {status}."));
        await conversations.NoteReadAsync(conversation.Caller, conversation.Tool, cancellationToken);
        return new TurnEvent.Ended(new RunOutcome(status, JsonElement.Parse(turn.Reply ?? "null"), null));
    }
}
