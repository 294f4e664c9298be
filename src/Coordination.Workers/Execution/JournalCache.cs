namespace Coordination.Workers;

/// <summary>
/// Keeps the long journals that this process has loaded, so that a resumed step reads only the records that are new. A journal only grows, and each record's
/// hash covers all earlier ones. The last known record is therefore read again, and if it differs, as after a restore, so is the whole journal.
/// </summary>
internal sealed class JournalCache(long maxBytes = 32 * 1024 * 1024)
{
    /// <summary>A shorter journal is cheap to read, and would only displace others.</summary>
    public const int MinRecords = 32;

    /// <summary>An estimate of a record's memory without its arguments, result and detail.</summary>
    private const int RecordBytes = 1024;

    private readonly Lock gate = new();
    private readonly Dictionary<(Guid, string, bool), LinkedListNode<Entry>> entries = [];

    /// <summary>The least recently loaded is the first.</summary>
    private readonly LinkedList<Entry> byUse = [];
    private long bytes;

    /// <summary>Returns all records of a step, oldest first.</summary>
    /// <param name="step">The step or its compensation.</param>
    /// <param name="readFrom">Reads the step's records from a sequence number on.</param>
    /// <param name="dropsPast">Whether the records that the step's <see cref="PastIndex"/> drops are left out.</param>
    public async Task<IReadOnlyList<JournalRecord>> LoadAsync(
        (Guid RunId, string StepId, bool Compensating) step,
        Func<long, Task<IReadOnlyList<JournalRecord>>> readFrom,
        bool dropsPast = false
    )
    {
        var known = Take(step) is { } entry && (dropsPast || entry.Origin is null) ? entry : null;
        var records = await readFrom(known?.Records[^1].Seq ?? 0);
        if (known is not null)
        {
            records =
                records.Count > 0 && records[0].Hash.AsSpan().SequenceEqual(known.Records[^1].Hash) && DropsAsMuch(records, known)
                    ? [.. known.Records, .. records.Skip(1)]
                    : await readFrom(0);
        }

        var index = dropsPast && PastIndex.LastIn(records) is { Spans: [_, ..] } last ? last : null;
        records = index?.Trim(records) ?? records;
        if (records.Count >= MinRecords)
        {
            Add(new Entry(step, records, records.Sum(SizeOf), index?.Origin));
        }

        return records;
    }

    /// <summary>Whether a new index, if there is one, still drops the records that an entry lacks.</summary>
    private static bool DropsAsMuch(IReadOnlyList<JournalRecord> added, Entry known) =>
        known.Origin is null || !added.Any(JournalKind.IsPastIndex) || PastIndex.LastIn(added)?.Origin == known.Origin;

    private static long SizeOf(JournalRecord record) =>
        RecordBytes + (record.Args?.Length ?? 0) + (record.Result?.Length ?? 0) + ((record.Detail?.Length ?? 0) * sizeof(char));

    private Entry? Take((Guid, string, bool) step)
    {
        lock (gate)
        {
            if (!entries.Remove(step, out var node))
            {
                return null;
            }

            byUse.Remove(node);
            bytes -= node.Value.Bytes;
            return node.Value;
        }
    }

    private void Add(Entry entry)
    {
        lock (gate)
        {
            if (entry.Bytes > maxBytes || entries.ContainsKey(entry.Step))
            {
                return;
            }

            entries[entry.Step] = byUse.AddLast(entry);
            bytes += entry.Bytes;
            while (bytes > maxBytes)
            {
                Take(byUse.First!.Value.Step);
            }
        }
    }

    /// <summary>The records lack what an index with the <see cref="PastIndex.Origin"/> drops. Without one, they are the whole journal.</summary>
    private sealed record Entry((Guid, string, bool) Step, IReadOnlyList<JournalRecord> Records, long Bytes, int? Origin);
}
