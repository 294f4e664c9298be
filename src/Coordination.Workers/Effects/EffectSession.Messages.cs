namespace Coordination.Workers;

// The messages that the step receives and sends.
internal sealed partial class EffectSession
{
    private Mailbox? mailbox;

    private Mailbox Mailbox =>
        LazyInitializer.EnsureInitialized(
            ref mailbox,
            () => new Mailbox(settings, journal, Suspension, new ReceiveCalls(ledger.Resumed, Values, settings.Time))
        );

    /// <summary>Messages that the step received earlier and that this attempt has not, because the agent took another path.</summary>
    public IEnumerable<string> ForgottenMessages =>
        Scheduler is null && ledger.Resumed.Any(ReceiveCall.IsRecord)
            ? Mailbox
                .Calls.LeftOut.Where(call => call.Effect is null || !replay.WasRequested(call.Effect))
                .Select(call => $"message {call.Name} ({call.Message!.Value.Id})")
            : [];

    /// <inheritdoc cref="ReceiveCalls.NextAsync"/>
    public Task<RunMessage<T>?> ReceiveAsync<T>(string name, string? key, TimeSpan? timeout, CancellationToken cancellationToken)
    {
        if (IsVote)
        {
            throw new InvalidOperationException("A vote belongs to no run, so it cannot receive messages.");
        }

        if (Scheduler is not null)
        {
            return ScheduleReceiveAsync<T>(name, key, timeout, cancellationToken);
        }

        var call = Mailbox.Calls.NextAsync(name, key);
        return SuspendableAsync(() => Mailbox.ReceiveAsync<T>(call, timeout, cancellationToken));
    }

    /// <summary>Returns the id of a message that the step is about to send: the agent's own, or one that a replay gets again.</summary>
    public string MessageId(string? given)
    {
        // A suspended attempt records no new id, and may be on a path that it reached only by swallowing the suspension.
        Suspension.ThrowIfRaised();
        journal.ThrowIfLost();
        return given ?? (EffectScope.Current is { } effect ? $"{effect.Key}-{Mailbox.Calls.Count("sent")}" : $"{Values.NewId()}");
    }
}
