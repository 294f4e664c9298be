namespace Coordination.Workers;

/// <summary>A step without a history journals the cancellation of a wait, or a replay would take a message for a call whose result the agent ignores.</summary>
internal sealed class LegacyMailbox(Mailbox mailbox, SessionSettings settings, StepJournal journal, Suspension suspension)
{
    public async Task<RunMessage<T>?> ReceiveAsync<T>(PendingCall pending, ReceiveCall call, TimeSpan? timeout)
    {
        if (call.Outcome == JournalKind.WaitCancelled)
        {
            // The call lost a race, whose winner is about to be replayed.
            using var limit = new CancellationTokenSource(Mailbox.InSlot, settings.Time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, pending.Token);
            await suspension
                .IdleAsync(new Mailbox.Message(call.Name), Mailbox.InSlot * 10, either.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw new OperationCanceledException("An earlier attempt cancelled this wait for a message.", pending.Token);
        }

        try
        {
            return await mailbox.ReceiveAsync<T>(pending, call, timeout);
        }
        catch (OperationCanceledException)
            when (pending.Token.IsCancellationRequested && !settings.Stop.IsCancellationRequested && !suspension.BlocksCaller)
        {
            var cancelled = call.Ended(journal, JournalKind.WaitCancelled);
            journal.AddLater(cancelled);
            call.Apply(cancelled);
            throw;
        }
    }
}
