using System.Globalization;

namespace Coordination.Workers;

/// <summary>The values of a step's checkpoints, by the number of the request that saved them. Pieces are read on demand. The scheduler's lock guards it.</summary>
internal sealed class CheckpointValues
{
    private readonly Dictionary<int, Lazy<Task<byte[]?>>> values = [];
    private readonly int last;

    /// <summary>The numbers of the large values that this execution has saved, by scope and name.</summary>
    private readonly Dictionary<(string?, string), Queue<int>> large = [];

    public CheckpointValues(IEnumerable<JournalRecord> records, StepJournal journal)
    {
        foreach (var record in records.Where(JournalKind.IsCheckpoint))
        {
            last = int.Parse(record.ArgsHash!, CultureInfo.InvariantCulture);
            values[last] = new(() =>
                record.Result is { } value
                    ? Task.FromResult<byte[]?>(value)
                    : Detached.Invoke(() => Task.Run(() => CheckpointPieces.JoinAsync(record, journal.ReadAsync)))
            );
        }
    }

    public Task PreloadLastAsync() => values.GetValueOrDefault(last)?.Value ?? Task.CompletedTask;

    /// <summary>Returns a value, or null if it is not stored. It blocks while pieces are read, because <c>Kept</c> is synchronous.</summary>
    public byte[]? Find(int number) => values.GetValueOrDefault(number)?.Value.GetAwaiter().GetResult();

    /// <summary>Notes a saved value. Only a function that is called again reads one in the same execution, and then one of the last two.</summary>
    public void Add(Request checkpoint, byte[] value)
    {
        values[checkpoint.Number] = new(Task.FromResult<byte[]?>(value));
        if (value.Length > CheckpointPieces.MaxInline)
        {
            var numbers = large.GetOrAdd((checkpoint.Scope, checkpoint.Name));
            numbers.Enqueue(checkpoint.Number);
            while (numbers.Count > 2)
            {
                values.Remove(numbers.Dequeue());
            }
        }
    }
}
