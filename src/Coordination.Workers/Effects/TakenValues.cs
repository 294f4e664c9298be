using System.Globalization;

namespace Coordination.Workers;

/// <summary>
/// Time, ids and random numbers an agent takes from its context: a later attempt gets the same, in the same order. Each effect and each tool call has a
/// sequence of its own, because a replay skips finished effects and runs parallel tool calls in any order.
/// </summary>
internal sealed class TakenValues(StepJournal journal, Func<double> random, Suspension suspension)
{
    private const string Time = "now";
    private const string Id = "id";
    private const string Number = "random";

    private readonly Lock gate = new();

    /// <summary>By kind and sequence. Values without a sequence were recorded by an earlier release, and any caller takes them first.</summary>
    private readonly Dictionary<(string Kind, string? Sequence), Queue<string>> earlier = [];

    public DateTimeOffset Now() =>
        DateTimeOffset.Parse(
            Take(Time, () => journal.Now.ToString("O", CultureInfo.InvariantCulture)),
            CultureInfo.InvariantCulture,
            DateTimeStyles.RoundtripKind
        );

    public Guid NewId() => Guid.Parse(Take(Id, () => Guid.CreateVersion7().ToString("D")));

    public double NextRandom() =>
        double.Parse(Take(Number, () => random().ToString("R", CultureInfo.InvariantCulture)), CultureInfo.InvariantCulture);

    /// <summary>What earlier attempts took is given out again first.</summary>
    public void Replay(IEnumerable<JournalRecord> records)
    {
        lock (gate)
        {
            foreach (var record in records.Where(r => r is { Kind: JournalKind.Decision, Key: null, Tool: Time or Id or Number }))
            {
                if (!earlier.TryGetValue((record.Tool!, record.ArgsHash), out var values))
                {
                    earlier.Add((record.Tool!, record.ArgsHash), values = new Queue<string>());
                }

                values.Enqueue(record.Detail ?? "");
            }
        }
    }

    private string Take(string kind, Func<string> make)
    {
        var sequence = EffectScope.Current?.Key ?? ToolCall.CurrentId ?? "step";
        lock (gate)
        {
            if ((Next(kind, null) ?? Next(kind, sequence)) is { } before)
            {
                return before;
            }

            var value = make();
            if (!suspension.BlocksCaller)
            {
                journal.AddLater(journal.Decision(kind, value) with { ArgsHash = sequence });
            }

            return value;
        }
    }

    private string? Next(string kind, string? sequence) =>
        earlier.TryGetValue((kind, sequence), out var values) && values.TryDequeue(out var value) ? value : null;
}
