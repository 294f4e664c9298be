using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Coordination.Workers;

/// <summary>Stores the history in the journal. New entries join the next commit, and no record is committed before the entries that precede it.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore's wait handle is never used.")]
internal sealed class HistoryWriter(
    StepScheduler scheduler,
    IEffectJournal journal,
    Func<string, string, JournalRecord> decision,
    string markedDefinition
)
{
    /// <summary>Larger entries get a record of their own, because the journal stores a call's large result by reference.</summary>
    private const int MaxBytesInIntent = 64 * 1024;

    public static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
        Encoder = AgentJson.Options.Encoder,
        Converters = { new JsonStringEnumConverter(JsonNamingPolicy.CamelCase) },
    };

    private readonly SemaphoreSlim writeLock = new(1);
    private int stored;

    /// <summary>Whether the record shows that its step has a history. An export has no definitions.</summary>
    public static bool HasHistory(JournalRecord record) => JournalKind.IsHistory(record) || DefinitionMarks.HasHistory(record.Definition);

    public static IEnumerable<HistoryEntry> Read(IEnumerable<JournalRecord> records) => ReadNumbered(records).Select(one => one.Entry);

    /// <summary>Returns each entry with the sequence number of its record.</summary>
    public static IEnumerable<(long Seq, HistoryEntry Entry)> ReadNumbered(IEnumerable<JournalRecord> records) =>
        // A commit with an unknown outcome can store its record twice.
        records
            .Where(JournalKind.IsHistory)
            .DistinctBy(record => (record.Attempt, record.Epoch, record.ArgsHash, Encoding.UTF8.GetString(record.Result!)))
            .SelectMany(record => JsonSerializer.Deserialize<HistoryEntry[]>(record.Result, Json)!, (record, entry) => (record.Seq, entry));

    public async Task<AppendResult> AppendAsync(IReadOnlyList<JournalRecord> records, EffectChange? change)
    {
        int needed;
        lock (scheduler.Gate)
        {
            if (records.Count == 0 && scheduler.Unstored is [Completion last] && IsImplied(last))
            {
                return AppendResult.Stored;
            }

            needed = stored + scheduler.Unstored.Count;
        }

        if (Volatile.Read(ref stored) < needed)
        {
            await writeLock.WaitAsync();
            try
            {
                if (stored < needed)
                {
                    return await AppendWithHistoryAsync(records, change);
                }
            }
            finally
            {
                writeLock.Release();
            }
        }

        return records.Count == 0 ? AppendResult.Stored : await journal.AppendAsync(records, change);
    }

    /// <summary>The result of the only open call needs no commit of its own, because a replay finds the outcome and has no other to deliver first.</summary>
    private bool IsImplied(Completion last) =>
        last == new Completion(last.Request)
        && scheduler.History.Find(last.Request)!.Request
            is { Scope: null, Kind: RequestKind.Effect or RequestKind.Read or RequestKind.Model }
        && scheduler.History.LoadedIn(null).All(state => !state.Request.IsAwaited || state.Completion is not null);

    private async Task<AppendResult> AppendWithHistoryAsync(IReadOnlyList<JournalRecord> records, EffectChange? change)
    {
        HistoryEntry[] entries;
        lock (scheduler.Gate)
        {
            entries = [.. scheduler.Unstored];
        }

        // The journal's view shows each time, id and random number in a record of its own.
        var values = entries
            .OfType<Request>()
            .Select(request => TakenValues.ToolOf(request) is { } tool ? decision(tool, request.Value!) : null)
            .OfType<JournalRecord>();
        var result = await journal.AppendAsync(
            WithHistory([.. values, .. records], JsonSerializer.SerializeToUtf8Bytes(entries, Json)),
            change
        );
        if (result == AppendResult.Stored)
        {
            lock (scheduler.Gate)
            {
                scheduler.Unstored.RemoveRange(0, entries.Length);
                stored += entries.Length;
            }
        }

        return result;
    }

    /// <summary>An intent carries the entries, which saves a row. An execution's first entries get their own record, whose definition keeps older workers away.</summary>
    private JournalRecord[] WithHistory(JournalRecord[] records, byte[] entries)
    {
        if (stored > 0 && entries.Length <= MaxBytesInIntent && records is [.. var others, { Kind: JournalKind.Intent } intent])
        {
            return [.. others, intent with { Result = entries }];
        }

        var history = decision(JournalKind.HistoryTool, "") with { ArgsHash = $"{stored}", Result = entries };
        return [history with { Definition = markedDefinition }, .. records];
    }
}
