using System.Collections.Concurrent;
using System.Text.Json;
using Coordination.Persistence;

namespace Coordination.TestHost;

/// <summary>Records the domain events of each commit on their way to the relay.</summary>
internal sealed class EmittedEvents(IOutboxRelay relay) : IOutboxRelay
{
    private readonly ConcurrentQueue<OutboxRow> events = new();

    public IReadOnlyList<T> Of<T>() => [.. Of(DomainEvents.TypeNameOf(typeof(T))).Select(json => (T)DomainEvents.Read(json, typeof(T)))];

    public IReadOnlyList<JsonElement> Of(string typeName) =>
        [
            .. events
                .Where(row => row.Message.MessageType == $"urn:message:{typeName}")
                .OrderBy(row => row.Id)
                .Select(row => JsonElement.Parse(row.Message.Body).GetProperty("message")),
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
