using System.Text.Json;

namespace Coordination.Workers;

/// <summary>Where in the agent's course a check or wait for a message stands. A replay finds the recorded call by it.</summary>
/// <param name="Name">The name of the messages.</param>
/// <param name="Scope">Stands for the agent's key and the enclosing effect; null without both.</param>
/// <param name="After">In a scope, the number of earlier calls there. Otherwise the <see cref="ReceiveCall.Number"/> of the branch's previous call, or 0.</param>
internal readonly record struct ReceivePosition(string Name, string? Scope, int After);

/// <summary>One check or wait for a message. The journal has a record of its result, and one before that if it had to wait.</summary>
internal sealed class ReceiveCall
{
    /// <summary>Counts the calls of the step from 1.</summary>
    public required int Number { get; init; }
    public required ReceivePosition Position { get; init; }

    /// <summary>The tool call around it, or the last effect of its branch. It tells parallel branches apart.</summary>
    public required string Branch { get; init; }

    /// <summary>The key of the outermost effect around it.</summary>
    public string? Effect { get; init; }
    public bool HasKey { get; init; }

    /// <summary>When its wait times out; null if it has not had to wait.</summary>
    public DateTimeOffset? Until { get; private set; }

    /// <summary>How it ended, in words; null while it has not.</summary>
    public string? Outcome { get; private set; }
    public (string Id, DateTimeOffset SentAt, byte[] Payload)? Message { get; private set; }

    public string Name => Position.Name;

    /// <summary>Returns the calls that a journal records, oldest first.</summary>
    public static List<ReceiveCall> AllOf(IEnumerable<JournalRecord> journal)
    {
        var calls = new SortedDictionary<int, ReceiveCall>();
        foreach (var record in journal.Where(JournalKind.IsReceive))
        {
            var notes = Notes.Of(record);
            if (!calls.TryGetValue(notes.Call, out var call))
            {
                calls[notes.Call] = call = new ReceiveCall
                {
                    Number = notes.Call,
                    Position = new(JournalKind.NameAfterPrefix(record.Tool!), notes.Scope, notes.After),
                    Branch = notes.Branch,
                    Effect = notes.Effect,
                    HasKey = notes.HasKey is true,
                };
            }

            call.Apply(record);
        }

        return [.. calls.Values];
    }

    /// <summary>Takes over what one of its records says.</summary>
    public void Apply(JournalRecord record)
    {
        var notes = Notes.Of(record);
        Until ??= notes.Until;
        Outcome ??= notes.Until is null ? record.Detail : null;
        Message ??= notes is { Id: { } id, SentAt: { } sentAt } ? (id, sentAt, record.Result!) : null;
    }

    public JournalRecord Waiting(StepJournal journal, DateTimeOffset until) =>
        Record(journal.Decision(JournalKind.MessageWaitTool(Name), JournalKind.WaitingUntil(until)), Own with { Until = until });

    public JournalRecord Ended(StepJournal journal, string outcome) =>
        Record(journal.Decision(JournalKind.MessageTool(Name), outcome), Own);

    public JournalRecord Received(StepJournal journal, StoredRunMessage message, byte[] payload) =>
        Record(
            journal.Decision(JournalKind.MessageTool(Name), $"received {message.Id}"),
            Own with
            {
                Id = message.Id,
                SentAt = message.SentAt,
            }
        ) with
        {
            Result = payload,
            Takes = new MessageTake(message.Id, Problem: null),
        };

    /// <summary>Builds the record of a message that the call passed over. It is no result, and a replay ignores it.</summary>
    public JournalRecord Skipped(StepJournal journal, StoredRunMessage message, string problem) =>
        journal.Decision(JournalKind.MessageTool(Name), $"skipped {message.Id}") with
        {
            Code = Contracts.ReasonCode.ContractInvalid,
            Takes = new MessageTake(message.Id, problem),
        };

    private Notes Own =>
        new(Number, Position.After, Branch)
        {
            Scope = Position.Scope,
            Effect = Effect,
            HasKey = HasKey ? true : null,
        };

    private static JournalRecord Record(JournalRecord record, Notes notes) =>
        record with
        {
            Args = JsonSerializer.SerializeToUtf8Bytes(notes, StoredCommand.Json),
        };

    /// <summary>The arguments of the records.</summary>
    private sealed record Notes(int Call, int After, string Branch)
    {
        public string? Scope { get; init; }
        public string? Effect { get; init; }
        public bool? HasKey { get; init; }
        public DateTimeOffset? Until { get; init; }
        public string? Id { get; init; }
        public DateTimeOffset? SentAt { get; init; }

        public static Notes Of(JournalRecord record) => JsonSerializer.Deserialize<Notes>(record.Args, StoredCommand.Json)!;
    }
}
