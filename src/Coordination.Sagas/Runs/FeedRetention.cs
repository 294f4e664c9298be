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

    private readonly SqlDialect sql = units.Dialect;
    private readonly string steps = units.Dialect.Table("feed_step");
    private readonly string events = units.Dialect.Table("feed_event");

    /// <summary>Deletes one batch, and returns whether there may be more.</summary>
    public async Task<bool> RemoveAsync(TimeSpan keep, CancellationToken cancellationToken)
    {
        StatementParameter age = ("keep", -(long)keep.TotalMilliseconds, ColumnKind.Int64);
        var (texts, reports) = (await RemoveTextsAsync(age, cancellationToken), await RemoveReportsAsync(age, cancellationToken));
        return texts == Steps || reports == Reports;
    }

    private async Task<int> RemoveTextsAsync(StatementParameter age, CancellationToken cancellationToken)
    {
        await using var work = units.Create();
        // A writer updates the step's row before it appends, so this lock keeps it out.
        var old = await work.QueryAsync<StatementParameter[]>(
            new Statement(
                $"SELECT run_id, step_id FROM {steps} WHERE NOT expired AND written_at < (SELECT {sql.NowPlus("@keep")}) LIMIT {Steps} {sql.ForUpdateSkipLocked}",
                age
            ),
            row => [("run", sql.ReadGuid(row, 0), ColumnKind.Uuid), ("step", row.GetString(1), ColumnKind.Text)],
            cancellationToken
        );
        const string OfStep = "run_id = @run AND step_id = @step";
        const string IsText = $"{OfStep} AND type IN ('text', 'replaced', 'dropped', 'expired') AND name IS NOT NULL";
        foreach (var step in old)
        {
            var last = $"SELECT max(seq) FROM {events} WHERE {IsText} GROUP BY name";
            work.Execute(new Statement($"DELETE FROM {events} WHERE {IsText} AND seq NOT IN ({last})", step));
            work.Execute(new Statement($"UPDATE {events} SET type = 'expired', text = NULL WHERE {IsText}", step));
            work.Execute(new Statement($"UPDATE {steps} SET expired = TRUE WHERE {OfStep}", step));
        }

        await work.CommitAsync(cancellationToken);
        return old.Count;
    }

    private Task<int> RemoveReportsAsync(StatementParameter age, CancellationToken cancellationToken) =>
        units.ExecuteAsync(
            new Statement(
                sql.DeleteSome(
                    events,
                    $"""
                    type = 'progress' AND at < (SELECT {sql.NowPlus("@keep")}) AND EXISTS (
                      SELECT 1 FROM {events} later WHERE later.run_id = feed_event.run_id AND later.step_id = feed_event.step_id AND later.seq > feed_event.seq
                        AND later.type IN ('progress', 'step-completed', 'step-failed', 'step-stopped', 'step-compensated'))
                    """
                ),
                age,
                ("limit", Reports, ColumnKind.Int64)
            ),
            cancellationToken
        );
}
