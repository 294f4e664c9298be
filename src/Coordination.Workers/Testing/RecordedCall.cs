namespace Coordination.Workers;

/// <summary>An effect, read or model call of an exported step.</summary>
/// <param name="Number">Its position among the step's calls, from 1.</param>
/// <param name="State">Its final state.</param>
/// <param name="Args">Its arguments; null if the journal did not keep them.</param>
/// <param name="From">When it first started.</param>
/// <param name="Until">When its last record was written.</param>
/// <param name="By">The attempt and epoch that wrote that record.</param>
/// <param name="HasIntent">False for a read.</param>
internal sealed record RecordedCall(
    int Number,
    EffectState State,
    byte[]? Args,
    DateTimeOffset From,
    DateTimeOffset Until,
    (int Attempt, long Epoch) By,
    bool HasIntent
)
{
    public bool IsModelCall => State.Class == EffectClass.Pure && HasIntent;

    public static List<RecordedCall> Of(IReadOnlyList<JournalRecord> journal)
    {
        var states = EffectHistory.Of(journal);
        return
        [
            .. journal
                .Where(JournalKind.IsOfEffect)
                .GroupBy(record => record.Key!, StringComparer.Ordinal)
                .Select(
                    (records, index) =>
                        new RecordedCall(
                            index + 1,
                            states[records.Key],
                            records.LastOrDefault(record => record.Args is not null)?.Args,
                            StartOf(records.First()),
                            records.Last().At,
                            (records.Last().Attempt, records.Last().Epoch),
                            records.First().Kind == JournalKind.Intent
                        )
                ),
        ];
    }

    /// <summary>Whether the call was in flight at that time, so that what happened then may have happened inside it.</summary>
    public bool Spans(DateTimeOffset time) => From <= time && time < Until;

    // Durations are rounded down.
    private static DateTimeOffset StartOf(JournalRecord first) =>
        first.DurationMs is >= 0 and < int.MaxValue and { } ms ? first.At - TimeSpan.FromMilliseconds(ms + 1) : first.At;
}
