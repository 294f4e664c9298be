using System.Data.Common;
using System.Text.Json;
using Coordination.Persistence;

namespace Coordination.Sagas.Runs;

/// <summary>Reads a <see cref="RerunSource"/>. The host reads it in its transaction, and an operator's dry run reads it without one.</summary>
internal abstract class RerunReads(SqlDialect sql)
{
    private const int MaxRows = 5_000;

    protected abstract Task<IReadOnlyList<T>> QueryAsync<T>(
        Statement statement,
        Func<DbDataReader, T> read,
        CancellationToken cancellationToken
    );

    /// <summary>Whether the database has the workers' tables.</summary>
    protected virtual ValueTask<bool> HasEffectsAsync(CancellationToken cancellationToken) => new(true);

    /// <summary>Returns null if the run does not exist.</summary>
    public async Task<RerunSource?> FindAsync(Guid runId, CancellationToken cancellationToken)
    {
        if (await RowAsync(runId, cancellationToken) is not [var row])
            return null;
        var run = row.Load();
        var table = sql.Table("run_rerun");
        var reruns = await QueryAsync(
            new Statement(
                $"""
                SELECT run_id, original_run_id, from_step FROM {table}
                WHERE original_run_id = COALESCE((SELECT original_run_id FROM {table} WHERE run_id = @run), @run) LIMIT {MaxRows}
                """,
                ("run", runId, ColumnKind.Uuid)
            ),
            link => (RunId: sql.ReadGuid(link, 0), Original: sql.ReadGuid(link, 1), IsFromStep: !link.IsDBNull(2)),
            cancellationToken
        );
        // Effects are kept longer than runs, so these ids also count if retention has deleted their rows.
        HashSet<Guid> family =
        [
            runId,
            .. reruns.SelectMany(link => new[] { link.RunId, link.Original }),
            .. run.Steps.Select(step => step.ReusedFrom).OfType<Guid>(),
        ];
        var related = await RelatedAsync([.. family], cancellationToken);
        var effects = await HasEffectsAsync(cancellationToken)
            ? await EffectsAsync([.. family.Union(related.Select(one => one.RunId))], cancellationToken)
            : [];
        var isCutOff = related.Count == MaxRows || effects.Count == MaxRows;
        return new RerunSource(row, run, reruns.Count, reruns.Any(link => link.IsFromStep), related, effects, isCutOff);
    }

    private Task<IReadOnlyList<RunSaga>> RowAsync(Guid runId, CancellationToken cancellationToken) =>
        QueryAsync(
            new Statement(
                $"""
                SELECT status, tenant, requester, plan, steps, content, ending, business_scope, watched_by, priority, fairness_key, parent_run_id, parent_call
                FROM {sql.Table("whole_run")} WHERE run_id = @run
                """,
                ("run", runId, ColumnKind.Uuid)
            ),
            row => new RunSaga
            {
                CorrelationId = runId,
                Status = row.GetString(0),
                Tenant = row.GetString(1),
                Requester = row.GetString(2),
                Plan = row.GetString(3),
                Steps = row.GetString(4),
                Content = Text(row, 5),
                Ending = Text(row, 6),
                BusinessScope = Text(row, 7),
                WatchedBy = Text(row, 8),
                Priority = Text(row, 9),
                FairnessKey = Text(row, 10),
                ParentRunId = row.IsDBNull(11) ? null : sql.ReadGuid(row, 11),
                ParentCall = Text(row, 12),
            },
            cancellationToken
        );

    private Task<IReadOnlyList<RelatedRun>> RelatedAsync(Guid[] family, CancellationToken cancellationToken)
    {
        var (run, child) = (sql.Table("whole_run"), sql.Table("run_child"));
        return QueryAsync(
            new Statement(
                $"""
                WITH RECURSIVE tree (run_id, top_run_id, top_step_id, ended_at, steps, plan) AS (
                  SELECT run_id, run_id, CAST(NULL AS text), ended_at, steps, plan FROM {run} WHERE {sql.AnyOf("run_id", "@runs")}
                  UNION ALL
                  SELECT r.run_id, t.top_run_id, COALESCE(t.top_step_id, r.parent_step_id), r.ended_at, r.steps, r.plan
                  FROM tree t JOIN {child} c ON c.parent_run_id = t.run_id JOIN {run} r ON r.run_id = c.run_id)
                SELECT run_id, top_run_id, top_step_id, ended_at, steps, plan FROM tree LIMIT {MaxRows}
                """,
                ("runs", family, ColumnKind.Uuid)
            ),
            row => new RelatedRun(
                sql.ReadGuid(row, 0),
                sql.ReadGuid(row, 1),
                Text(row, 2),
                HasEnded: !row.IsDBNull(3),
                JsonSerializer.Deserialize(row.GetString(4), RunJson.Default.ImmutableArrayStepState),
                RecentPlans.Read(row.GetString(5)).Steps.ToDictionary(step => step.Id, PlannedWork.Of, StringComparer.Ordinal)
            ),
            cancellationToken
        );
    }

    private Task<IReadOnlyList<(Guid RunId, string StepId, string Tool)>> EffectsAsync(Guid[] runs, CancellationToken cancellationToken) =>
        QueryAsync(
            new Statement(
                $"""
                SELECT DISTINCT run_id, step_id, tool FROM {sql.Table("effect")}
                WHERE {sql.AnyOf("run_id", "@runs")} AND NOT compensating AND status NOT IN ('failed', 'retryable', 'notdone')
                  AND class NOT IN ('pure', 'idempotent')
                ORDER BY 3 LIMIT {MaxRows}
                """,
                ("runs", runs, ColumnKind.Uuid)
            ),
            row => (sql.ReadGuid(row, 0), row.GetString(1), row.GetString(2)),
            cancellationToken
        );

    private static string? Text(DbDataReader row, int column) => row.IsDBNull(column) ? null : row.GetString(column);
}
