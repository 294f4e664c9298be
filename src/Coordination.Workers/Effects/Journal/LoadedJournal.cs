namespace Coordination.Workers;

/// <summary>A step's records without the spans that its index drops.</summary>
/// <param name="records">The records, oldest first.</param>
/// <param name="index">Null if the records are the whole journal, and no index holds for them.</param>
internal sealed class LoadedJournal(IReadOnlyList<JournalRecord> records, PastIndex? index = null)
{
    public IReadOnlyList<JournalRecord> Records => records;

    public PastIndex? Index => index;

    public DroppedSpan[] Spans => index?.Spans ?? [];

    public DroppedNames Names { get; } = new(index?.Digests ?? []);

    /// <summary>The history, with each span in place of its entries, and the sequence numbers of the records.</summary>
    public List<(long Seq, HistoryEntry Entry)> Entries =>
        field ??=
            Spans.Length == 0
                ? [.. HistoryWriter.ReadNumbered(records)]
                :
                [
                    .. HistoryWriter
                        .ReadNumbered(records)
                        .Concat(
                            Spans.SelectMany(span => span.Entries.Append(span), (span, entry) => (Seq: span.AfterSeq + 1, Entry: entry))
                        )
                        .OrderBy(one => one.Seq),
                ];

    /// <summary>Loads what a resumed step needs. If a later record builds on a dropped one, as an operator's verdict may, that is the whole journal.</summary>
    public static async Task<LoadedJournal> ReadAsync(StepJournal journal, CancellationToken cancellationToken)
    {
        var recent = await journal.LoadRecentAsync(cancellationToken);
        var index = PastIndex.LastIn(recent);
        if (index is not { Spans: [_, ..] })
        {
            return new LoadedJournal(recent, index);
        }

        var loaded = new LoadedJournal(index.Trim(recent), index);
        return loaded.BuildsOnDropped() ? new LoadedJournal(await journal.LoadAsync(cancellationToken)) : loaded;
    }

    /// <summary>Returns the requests that an entry ends, amends or stands in for.</summary>
    public static IEnumerable<int> LinksOf(HistoryEntry entry) =>
        entry switch
        {
            Completion completion => [completion.Request],
            AnswerVerdict verdict => [verdict.Request],
            Amendment amendment => amendment.Requests,
            Request { Replaces: { } replaced } request => [replaced, .. request.KeptEquals ?? []],
            Request request => request.KeptEquals ?? [],
            _ => [],
        };

    private bool BuildsOnDropped() =>
        records.Any(record => JournalKind.IsOfEffect(record) && Names.Has(record.Key!))
        || Entries.Exists(one =>
            LinksOf(one.Entry).Any(IsDropped)
            || (one.Entry is Request request && (IsDropped(request.After) || (request.Scope is { } call && Names.Has(call))))
        );

    private bool IsDropped(int request) => Array.Exists(Spans, span => span.HasRequest(request));
}
