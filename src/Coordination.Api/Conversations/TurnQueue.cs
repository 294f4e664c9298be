using Coordination.Workers;

namespace Coordination.Api;

/// <summary>Lets a queued turn pass a turn that asks the caller. A chat client answers only its last message, so both would wait forever.</summary>
internal sealed class TurnQueue(
    ToolConversations conversations,
    ToolRuns runs,
    RunWatch watch,
    TimeProvider time,
    ReleaseDefaults? defaults = null
)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    /// <summary>Waits for the earlier turns, and passes each that asks the caller. It also returns if the queued turn ends, and at shutdown.</summary>
    public async Task PassAllAsync(CallerConversation conversation, StoredTurn queued, CancellationToken cancellationToken)
    {
        while (!watch.IsStopping && await RunningBeforeAsync(conversation, queued, cancellationToken) is { } earlier)
        {
            var known = (await watch.ReadAsync(earlier.RunId, cancellationToken)).Revision;
            await InterruptIfAskingAsync(conversation, earlier, cancellationToken);
            using var waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            var first = await Task.WhenAny(
                watch.UntilAsync(earlier.RunId, now => now.Revision != known || HasEnded(now), ServedTool.LongestWait, waiting.Token),
                watch.UntilAsync(queued.RunId, HasEnded, ServedTool.LongestWait, waiting.Token)
            );
            await waiting.CancelAsync();
            if ((await first)?.Id == queued.RunId)
                return;
            await Task.Delay(Interval, time, cancellationToken);
        }

        static bool HasEnded(RunSnapshot turn) => turn.Revision.TurnStatus != "open";
    }

    /// <summary>Interrupts the running turn if it precedes this one and asks the caller.</summary>
    public async Task PassAsync(CallerConversation conversation, StoredTurn queued, CancellationToken cancellationToken)
    {
        if (await RunningBeforeAsync(conversation, queued, cancellationToken) is { } earlier)
            await InterruptIfAskingAsync(conversation, earlier, cancellationToken);
    }

    private async Task InterruptIfAskingAsync(CallerConversation conversation, StoredTurn earlier, CancellationToken cancellationToken)
    {
        var (caller, id) = (conversation.Caller, $"{earlier.RunId}");
        try
        {
            if (await runs.StateAsync(caller, id, TimeSpan.Zero, cancellationToken) is { Questions.Count: > 0, Status: RunInfo.Running })
                await runs.CancelAsync(caller, id, cancellationToken, interrupts: defaults?.InterruptsQuestions is true);
        }
        catch (ToolRefusal refusal) when (refusal.Code is RefusalCode.NotFound or RefusalCode.Gone)
        {
            // With shared keys, the turn may be another caller's.
        }
    }

    /// <summary>Returns the running turn if it precedes this one. Only a completed turn proves that none does, because a queued one can be cancelled.</summary>
    public async Task<StoredTurn?> RunningBeforeAsync(CallerConversation conversation, StoredTurn turn, CancellationToken cancellationToken)
    {
        const int Few = 5;
        for (
            var oldest = turn;
            oldest.Status is not (TurnStatus.Running or TurnStatus.Completed)
                && turn.Number - oldest.Number < ConversationRules.MaxOpenTurns;

        )
        {
            var page = await conversations.TurnsAsync(conversation, oldest.Number, Few, cancellationToken);
            if (page.LastOrDefault(one => one.Status is TurnStatus.Running or TurnStatus.Completed) is { } found)
                return found.Status == TurnStatus.Running ? found : null;
            if (page.Count == 0)
                break;
            oldest = page[0];
        }

        return null;
    }
}
