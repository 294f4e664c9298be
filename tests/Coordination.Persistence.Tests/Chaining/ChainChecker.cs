namespace Coordination.Persistence.Tests;

/// <summary>Compares what the units of work reported with what the database holds.</summary>
internal sealed class ChainChecker(
    ChainRunner runner,
    ILookup<int, (long ValueRead, string Transaction)> records,
    ILookup<Guid, Guid> outbox,
    ILookup<Guid, Guid> relayed,
    Dictionary<Guid, Counted> rows
)
{
    public static async Task<ChainChecker> ReadAsync(ChainRunner runner, StoreFixture store)
    {
        // xmin is the transaction that inserted the row.
        var records = await store.Units.QueryAsync(
            new Statement("SELECT name::int, value, xmin::text FROM coordination.effect"),
            row => (Call: row.GetInt32(0), Record: (row.GetInt64(1), row.GetString(2)))
        );
        var outbox = await store.Units.QueryAsync(new Statement("SELECT message_id FROM coordination.outbox"), row => row.GetGuid(0));
        var rows = await store.Units.QueryAsync(
            new Statement("SELECT id, version, value FROM coordination.counted"),
            row => new Counted(row.GetGuid(0), row.GetInt32(1), row.GetInt32(2))
        );
        return new ChainChecker(
            runner,
            records.ToLookup(one => one.Call, one => one.Record),
            outbox.ToLookup(id => id),
            store.Relay.Commits.SelectMany(commit => commit.Rows).Select(row => row.Message.MessageId).ToLookup(id => id),
            rows.ToDictionary(row => row.Id)
        );
    }

    private IEnumerable<HandlerCall> Stored => runner.Calls.Where(IsStored);

    public IEnumerable<string> Violations() => Reports().Concat(Followers()).Concat(Deliveries()).Concat(RowUpdates());

    /// <summary>Counts how often the run took each path of chaining.</summary>
    public Dictionary<string, int> Coverage()
    {
        var joinedAndFailed = runner.Calls.Where(call => call.HasJoined && !IsStored(call)).ToList();
        return new()
        {
            ["a handler committed with its sender"] = Stored.Count(call => call.IsEarly),
            ["a handler's message was handled in the same commit"] = Stored.Count(call => call.IsEarly && call.Message.Sender!.IsEarly),
            ["a handler committed on its sender's row"] = Stored.Count(call =>
                call.IsEarly && call.WrittenRow is not null && ValueRead(call) == call.Message.Sender!.Number
            ),
            ["a unit committed with the row's previous writer"] = Stored.Count(call =>
                !call.IsEarly && records[ValueRead(call)].Any(previous => previous.Transaction == Transaction(call))
            ),
            ["a chain was split and the sender committed alone"] = joinedAndFailed.Count(call => IsStored(call.Message.Sender!)),
            ["a handler failed with its sender"] = joinedAndFailed.Count(call => call.Message.Sender!.Reported is CallOutcome.Failed),
            ["a handler joined a duplicate"] = joinedAndFailed.Count(call => call.Message.Sender!.Reported is CallOutcome.Duplicate),
            ["a unit failed with the row's previous writer"] = runner.Calls.Count(call =>
                call is { IsEarly: false, Error: GuardFailedException { Guard: PostgresGroups.NotThere } }
            ),
            ["a reservation was released"] = CommittedDespite(HandlerBehavior.ReleasesReservation),
            ["a reservation expired"] = CommittedDespite(HandlerBehavior.OutlastsSender),
            ["an early handler threw"] = CommittedDespite(HandlerBehavior.Throws),
            ["a stored message was handled"] = Stored.Count(call => !call.IsEarly && call.Message.Sender is not null),
            ["a message stayed in the outbox"] = outbox.Count,
        };

        int CommittedDespite(HandlerBehavior behavior) =>
            runner.Calls.Count(call => call.IsEarly && call.Behavior == behavior && IsStored(call.Message.Sender!));
    }

    private IEnumerable<string> Reports() =>
        from call in runner.Calls
        let count = records[call.Number].Count()
        where count != (call.Reported is CallOutcome.Committed ? 1 : 0)
        select $"Wrong report: {call} is stored {count} times.";

    private IEnumerable<string> Followers() =>
        from call in Stored
        let sender = call.Message.Sender
        where sender is not null && (!IsStored(sender) || (call.IsEarly && Transaction(call) != Transaction(sender)))
        select $"Committed without its sender: {call}, sent by {sender}.";

    private IEnumerable<string> Deliveries()
    {
        var calls = runner.Calls.ToLookup(call => call.Message.Id);
        foreach (var (id, message) in runner.Messages)
        {
            var (handled, pending) = (calls[id].Count(IsStored), outbox[id].Count());
            if (handled == 0 && calls[id].FirstOrDefault(call => call.Reported is CallOutcome.Duplicate) is { } duplicate)
            {
                yield return $"False duplicate: the message of {duplicate} was never handled.";
            }

            if (message.Sender is not { } sender)
            {
                if (handled > 1)
                {
                    yield return $"Not exactly once: the message of {calls[id].First()} was handled {handled} times.";
                }

                continue;
            }

            if (handled + pending != (IsStored(sender) ? 1 : 0))
            {
                yield return $"Not exactly once: a message of {sender} was handled {handled} times and has {pending} outbox rows.";
            }

            var needsRelay = IsStored(sender) && !calls[id].Any(call => call.IsEarly && IsStored(call));
            if (relayed[id].Count() != (needsRelay ? 1 : 0))
            {
                yield return $"Wrongly relayed: a message of {sender} reached the relay {relayed[id].Count()} times.";
            }
        }
    }

    /// <summary>A row's value names its last writer, and each writer recorded the value before. That history must be the stored writers.</summary>
    private IEnumerable<string> RowUpdates()
    {
        var writers = Stored.ToLookup(call => call.WrittenRow);
        foreach (var row in rows.Values)
        {
            var unseen = writers[row.Id].ToDictionary(call => call.Number);
            var (count, value) = (unseen.Count, row.Value);
            while (unseen.Remove(value, out var writer))
            {
                value = ValueRead(writer);
            }

            if (value != 0 || unseen.Count > 0 || row.Version != count + 1)
            {
                yield return $"Lost update: {row} has {count} writers; its history ends at call {value} and omits [{string.Join(", ", unseen.Keys)}].";
            }
        }
    }

    private bool IsStored(HandlerCall call) => records.Contains(call.Number);

    private int ValueRead(HandlerCall call) => (int)records[call.Number].First().ValueRead;

    private string Transaction(HandlerCall call) => records[call.Number].First().Transaction;
}
