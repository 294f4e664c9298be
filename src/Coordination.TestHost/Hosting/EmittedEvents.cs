using System.Collections.Concurrent;
using System.Text.Json;
using Coordination.Persistence;

namespace Coordination.TestHost;

/// <summary>Records the domain events of each commit on their way to the relay.</summary>
internal sealed class EmittedEvents(IOutboxRelay relay) : IOutboxRelay
{
    private readonly ConcurrentQueue<OutboxRow> events = new();

    public IReadOnlyList<T> Of<T>() =>
        [
            .. events
                .Where(row => row.Message.MessageType == $"urn:message:{DomainEvents.TypeNameOf(typeof(T))}")
                .OrderBy(row => row.Id)
                .Select(row => (T)DomainEvents.Read(JsonElement.Parse(row.Message.Body).GetProperty("message"), typeof(T))),
        ];

    public void Committed(IReadOnlyList<OutboxRow> rows, IReadOnlyList<long> olderPending)
    {
        foreach (var row in rows.Where(row => DomainEvents.IsPublished(row.Message)))
        {
            events.Enqueue(row);
        }

        relay.Committed(rows, olderPending);
    }

    public void TimerStored(TimeSpan delay) => relay.TimerStored(delay);
}
