namespace Coordination.Workers;

// The messages that the step receives and sends.
internal sealed partial class EffectSession
{
    private Dictionary<int, ReceiveCall> receives = [];

    /// <summary>How many calls of the <see cref="Past"/> are missing in <see cref="receives"/>.</summary>
    private int droppedReceives;

    public Mailbox Mailbox { get; }

    /// <summary>The recorded calls for messages that this execution has neither made again nor skipped.</summary>
    public IEnumerable<ReceiveCall> UnrequestedReceives =>
        Scheduler.Unrequested(RequestKind.Message).Select(state => receives.GetValueOrDefault(state.Number)).OfType<ReceiveCall>();

    /// <summary>Messages that the step received earlier and that this attempt has not, because the agent took another path.</summary>
    public IEnumerable<string> ForgottenMessages =>
        Policy.LeftOutReceives.Where(call => call.Message is not null).Select(call => $"message {call.Name} ({call.Message!.Value.Id})");

    /// <inheritdoc cref="Mailbox.ReceiveAsync"/>
    public Task<RunMessage<T>?> ReceiveAsync<T>(string name, string? key, TimeSpan? timeout, CancellationToken cancellationToken)
    {
        if (IsVote)
        {
            throw new InvalidOperationException("A vote belongs to no run, so it cannot receive messages.");
        }

        if (timeout is not null)
        {
            Unrecorded.BeforeActOrWait();
        }

        return ScheduleAsync(
            new Request(RequestKind.Message, name, key is null ? null : Digest.Of(key)),
            allocate: null,
            Policy.Receiver<T>(name, key, timeout),
            cancellationToken
        );
    }

    /// <summary>Returns the payload that a request has received; null if it has none. The caller holds the scheduler's lock.</summary>
    private byte[]? PayloadOf(Request request) => receives.GetValueOrDefault(request.Number)?.Message?.Payload;

    /// <summary>Returns the id of a message that the step is about to send: the given one, or else one that a replay gets again.</summary>
    public string MessageId(string? given)
    {
        // A suspended attempt records no new id, and may be on a path that it reached only by swallowing the suspension.
        Suspension.ThrowIfRaised();
        journal.ThrowIfLost();
        return given ?? Policy.NewMessageId();
    }

    /// <summary>Returns the recorded or new call for a request for a message.</summary>
    public ReceiveCall ReceiveOf(Request request)
    {
        lock (Scheduler.Gate)
        {
            if (receives.TryGetValue(request.Number, out var known))
            {
                return known;
            }

            Mailbox.ThrowIfTooMany(receives.Count + droppedReceives);
            return receives[request.Number] = new ReceiveCall
            {
                Number = request.Number,
                Position = new(request.Name, Scope: null, After: 0),
                Branch = "",
            };
        }
    }
}
