namespace Coordination.Workers;

/// <summary>Reads a step's records without those that its <see cref="PastIndex"/> drops. A step with few new records needs one query.</summary>
internal sealed class RecentRecords(JournalReader reader, JournalRange step, CancellationToken cancellationToken)
{
    private const int FirstPage = 128;

    /// <summary>Returns the records from a sequence number on. The first of them is returned even if it has been dropped.</summary>
    public async Task<IReadOnlyList<JournalRecord>> FromAsync(long first)
    {
        List<JournalRecord> records = [.. await reader.OfAsync(step with { First = first, Limit = FirstPage }, cancellationToken)];
        if (records.Count < FirstPage)
        {
            return records;
        }

        var next = records[^1].Seq + 1;
        var index =
            PastIndex.LastIn(await reader.LastPastIndexAsync(step with { First = next }, cancellationToken)) ?? PastIndex.LastIn(records);
        foreach (var span in (index?.Spans ?? []).Where(span => span.BeforeSeq > next))
        {
            if (span.AfterSeq >= next)
            {
                records.AddRange(await reader.OfAsync(step with { First = next, Last = span.AfterSeq }, cancellationToken));
            }

            if (Array.FindAll(span.Loaded, seq => seq >= next) is [_, ..] loaded)
            {
                records.AddRange(await reader.AtAsync(step, loaded, cancellationToken));
            }

            next = span.BeforeSeq;
        }

        records.AddRange(await reader.OfAsync(step with { First = next }, cancellationToken));
        return records;
    }
}
