namespace Coordination.Workers;

// Strict replay: a call takes its message only when the agent is about to see it.
internal sealed partial class Mailbox
{
    public async Task<RunMessage<T>?> ReceiveInTurnAsync<T>(PendingCall pending, ReceiveCall call, TimeSpan? timeout)
    {
        var scope = journal.Scheduler!.Current.Scope;
        if (call.Outcome is null && timeout is not null && IsDueToRestart)
        {
            var restart = new Message(call.Name) { EndsAt = journal.Now };
            await suspension.IdleAsync(restart, TimeSpan.Zero, pending.Token);
            throw suspension.Raise(new SuspendSignal(restart));
        }

        while (call.Outcome is null)
        {
            pending.Token.ThrowIfCancellationRequested();
            var (now, next) = (journal.Now, await journal.NextMessageAsync(call.Name));
            if (next is not null && !(next.SentAt > call.Until))
            {
                await scope.TurnAsync(pending, next.SentAt);
                pending.Token.ThrowIfCancellationRequested();
                await TakeAsync<T>(call, next);
                hasProgressed = true;
                if (call.Outcome is null)
                {
                    scope.YieldTurn(pending);
                }
            }
            else if (settings.Offline is { } offline)
            {
                // The agent may be about to abandon the wait, as the recorded step did.
                await suspension.IdleAsync(new Message(call.Name) { EndsAt = now }, TimeSpan.Zero, pending.Token);
                offline.Receiving(call);
            }
            else if (call.Until is null && timeout > TimeSpan.Zero)
            {
                await AppendAsync(call, call.Waiting(journal, now + timeout.Value));
            }
            else if (next is not null || !(now < call.Until))
            {
                await AppendAsync(call, call.Ended(journal, timeout is null ? ReceiveCall.None : ReceiveCall.TimedOut));
                hasProgressed = true;
            }
            else
            {
                await ArrivalAsync(call.Name, call.Until!.Value, pending.Token);
            }
        }

        pending.At = call.Message?.SentAt ?? call.Until;
        return MessageOf<T>(call);
    }

    /// <summary>Polls until the run has a message of this name or the time is over, unless the step is suspended first.</summary>
    private async Task ArrivalAsync(string name, DateTimeOffset until, CancellationToken cancellationToken)
    {
        var wait = new Message(name) { EndsAt = journal.Scheduler!.Settings.Replay.ArrivalOf?.Invoke(name, until) ?? until };
        using var decided = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var idle = suspension.IdleAsync(wait, until - journal.Now <= InSlot ? InSlot * 2 : settings.WaitInPlace(), decided.Token);
        try
        {
            var polls = 0;
            do
            {
                if (await Task.WhenAny(idle, Task.Delay(PauseBefore(polls++, until), settings.Time, decided.Token)) == idle)
                {
                    await idle;
                    suspension.ThrowIfRaised();
                    return;
                }
            } while (journal.Now < until && await journal.NextMessageAsync(name) is null);
        }
        finally
        {
            await decided.CancelAsync();
        }
    }
}
