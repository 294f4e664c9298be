using Coordination.Workers;

namespace Coordination.Api;

/// <summary>Lets a queued turn pass a turn that asks the caller. A chat client answers only its last message, so both would wait forever.</summary>
internal sealed class TurnQueue(ToolConversations conversations, ToolRuns runs, TimeProvider time, ReleaseDefaults? defaults = null)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>Waits for the earlier turns, and passes each that asks the caller.</summary>
    public async Task PassAllAsync(CallerConversation conversation, StoredTurn queued, CancellationToken cancellationToken)
    {
        while (await PassAsync(conversation, queued, cancellationToken))
            await Task.Delay(Interval, time, cancellationToken);
    }

    /// <summary>Interrupts the running turn if it asks the caller. Returns false if none precedes this one.</summary>
    public async Task<bool> PassAsync(CallerConversation conversation, StoredTurn queued, CancellationToken cancellationToken)
    {
        if (await RunningBeforeAsync(conversation, queued, cancellationToken) is not { } earlier)
            return false;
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

        return true;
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
