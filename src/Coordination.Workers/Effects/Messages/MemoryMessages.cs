namespace Coordination.Workers;

/// <summary>The messages of a run in a test.</summary>
internal sealed class MemoryMessages
{
    private readonly Lock gate = new();
    private readonly Dictionary<string, NewMessage> sent = new(StringComparer.Ordinal);
    private readonly List<(NewMessage Message, DateTimeOffset At)> unread = [];

    public int Count
    {
        get
        {
            lock (gate)
            {
                return sent.Count;
            }
        }
    }

    public IReadOnlyList<string> Unread
    {
        get
        {
            lock (gate)
            {
                return [.. unread.Select(one => one.Message.Id)];
            }
        }
    }

    public SendResult Add(NewMessage message, DateTimeOffset at)
    {
        lock (gate)
        {
            if (message.Bytes > MessageRules.MaxPayloadBytes)
            {
                return new SendResult(SendOutcome.TooLarge);
            }

            if (sent.TryAdd(message.Id, message))
            {
                unread.Insert(unread.FindLastIndex(one => one.At <= at) + 1, (message, at));
            }

            return new SendResult(sent[message.Id] == message ? SendOutcome.Stored : SendOutcome.IdConflict);
        }
    }

    /// <summary>Finds the oldest unread message of a name that has arrived by the given time.</summary>
    public StoredRunMessage? Next(string name, DateTimeOffset by)
    {
        lock (gate)
        {
            return unread.Find(one => one.Message.Name == name && one.At <= by) is ({ } next, var at)
                ? new(next.Id, next.Payload, at)
                : null;
        }
    }

    public bool Take(string id)
    {
        lock (gate)
        {
            return unread.RemoveAll(one => one.Message.Id == id) > 0;
        }
    }
}
