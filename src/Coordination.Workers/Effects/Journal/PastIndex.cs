using System.Text.Json;

namespace Coordination.Workers;

/// <summary>
/// Says which records a resumed step need not load (decision 48). It is the arguments of a history record without entries, which earlier releases therefore
/// ignore. The step's last index replaces the others, and one without spans has the whole journal loaded. Its names must not change. Pure.
/// </summary>
/// <param name="RunId">A continuation copies the records under other sequence numbers, so the index holds only in this run.</param>
internal sealed record PastIndex(Guid RunId)
{
    /// <summary>Oldest first.</summary>
    public DroppedSpan[] Spans { get; init; } = [];

    /// <summary>The <see cref="DroppedNames"/> of the spans.</summary>
    public byte[] Digests { get; init; } = [];

    /// <summary>The <see cref="LastRequest"/> of the first index that this one extends. An extension drops all records that its predecessor has dropped.</summary>
    public int Origin { get; init; }

    /// <summary>The number of the step's last request when the index was written.</summary>
    public int LastRequest { get; init; }

    /// <summary>The number of the request from which a checkpoint writes the next index.</summary>
    public int NextRequest { get; init; }

    /// <summary>Returns the index that holds for a step's records; null if there is none.</summary>
    public static PastIndex? LastIn(IReadOnlyList<JournalRecord> records)
    {
        if (records.LastOrDefault(JournalKind.IsPastIndex) is not { } record)
        {
            return null;
        }

        try
        {
            return JsonSerializer.Deserialize<PastIndex>(record.Args, HistoryWriter.Json) is { } index && index.RunId == record.RunId
                ? index
                : null;
        }
        catch (JsonException)
        {
            // An index only saves time.
            return null;
        }
    }

    public List<JournalRecord> Trim(IEnumerable<JournalRecord> records) =>
        [.. records.Where(record => !Array.Exists(Spans, span => span.DropsRecord(record.Seq)))];

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, HistoryWriter.Json);

    public JournalRecord ToRecord(StepJournal journal) =>
        journal.Decision(JournalKind.HistoryTool, "") with
        {
            Args = ToJson(),
            Result = [.. "[]"u8],
        };
}
