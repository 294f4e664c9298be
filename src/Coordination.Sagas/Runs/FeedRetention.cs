using Coordination.Persistence;

namespace Coordination.Sagas.Runs;

/// <summary>
/// Deletes published text past its retention period, and progress reports that later events have superseded. The last event of each text stays as a marker, which
/// becomes a gap for exactly those readers that have not seen the whole text. The other events stay until their run is deleted.
/// </summary>
internal sealed class FeedRetention(IUnitOfWorkFactory units)
{
    private const int Steps = 50;
    private const int Reports = 1_000;

    /// <summary>Deletes one batch, and returns whether there may be more.</summary>
    public async Task<bool> RemoveAsync(TimeSpan keep, CancellationToken cancellationToken)
    {
        Sql before = $"(SELECT {-keep:fromNow})";
        var (texts, reports) = (await RemoveTextsAsync(before, cancellationToken), await RemoveReportsAsync(before, cancellationToken));
        return texts == Steps || reports == Reports;
    }

    private async Task<int> RemoveTextsAsync(Sql before, CancellationToken cancellationToken)
    {
        await using var work = units.Create();
        // A writer updates the step's row before it appends, so this lock keeps it out.
        var old = await work.QueryAsync(
            $"SELECT run_id, step_id FROM coordination.feed_step WHERE NOT expired AND written_at < {before} LIMIT {Steps:literal} {Sql.ForUpdateSkipLocked}",
            row => (row.Id("run_id"), row.Text("step_id")),
            cancellationToken
        );
        foreach (var (runId, stepId) in old)
        {
            Sql ofStep = $"run_id = {runId} AND step_id = {stepId}";
            Sql isText = $"{ofStep} AND type IN ('text', 'replaced', 'dropped', 'expired') AND name IS NOT NULL";
            Sql last = $"SELECT max(seq) FROM coordination.feed_event WHERE {isText} GROUP BY name";
            work.Execute($"DELETE FROM coordination.feed_event WHERE {isText} AND seq NOT IN ({last})");
            work.Execute($"UPDATE coordination.feed_event SET type = 'expired', text = NULL WHERE {isText}");
            work.Execute($"UPDATE coordination.feed_step SET expired = TRUE WHERE {ofStep}");
        }

        await work.CommitAsync(cancellationToken);
        return old.Count;
    }

    private Task<int> RemoveReportsAsync(Sql before, CancellationToken cancellationToken)
    {
        Sql isSuperseded = $"""
            type = 'progress' AND at < {before} AND EXISTS (SELECT 1 FROM coordination.feed_event later
              WHERE later.run_id = feed_event.run_id AND later.step_id = feed_event.step_id AND later.seq > feed_event.seq
                AND later.type IN ('progress', 'step-completed', 'step-failed', 'step-stopped', 'step-compensated'))
            """;
        return units.ExecuteAsync(units.Dialect.DeleteSome("feed_event", isSuperseded, Reports), cancellationToken);
    }
}
