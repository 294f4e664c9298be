using System.Text.Json;
using Coordination.Persistence;
using Coordination.Sagas.Runs;

namespace Coordination.Monitor;

/// <summary>The run that a run repeats, the steps that it reuses, and the first hundred runs that repeat it.</summary>
internal sealed record RerunLinks(RerunLink? Source, IReadOnlyList<ReusedStep> Reused, IReadOnlyList<RerunLink> Reruns);

/// <summary>The other run of a rerun. Status: null if retention has deleted it. FromStep: null if the whole plan was submitted again.</summary>
internal sealed record RerunLink(Guid RunId, string? Status, string? FromStep, string RequestedBy);

/// <summary>A step that has its result from another run. RunId: the run that executed it.</summary>
internal sealed record ReusedStep(string StepId, Guid RunId, bool Corrected);

/// <summary>Reads the links between runs and their reruns.</summary>
internal static class RerunLinkReads
{
    /// <summary>Returns null if the run is no rerun and has none.</summary>
    public static async Task<RerunLinks?> FindAsync(Reads reads, Guid runId, CancellationToken cancellationToken)
    {
        var sql = reads.Dialect;
        var (reruns, runs) = (sql.Table("run_rerun"), sql.Table("run"));
        StatementParameter id = ("run", runId, ColumnKind.Uuid);
        var links = await reads.QueryAsync(
            new Statement(
                $"""
                SELECT l.source_run_id, lower(r.status), l.from_step, l.requested_by, 0 AS is_rerun, r.accepted_at
                FROM {reruns} l LEFT JOIN {runs} r ON r.run_id = l.source_run_id WHERE l.run_id = @run
                UNION ALL
                SELECT l.run_id, lower(r.status), l.from_step, l.requested_by, 1, r.accepted_at
                FROM {reruns} l JOIN {runs} r ON r.run_id = l.run_id WHERE l.source_run_id = @run
                ORDER BY 5, 6 LIMIT {RerunRules.MaxReruns + 1}
                """,
                id
            ),
            row => (Link: new RerunLink(sql.ReadGuid(row, 0), row.Text(1), row.Text(2), row.GetString(3)), IsRerun: row.GetInt32(4) == 1),
            cancellationToken
        );
        if (links.Count == 0)
            return null;
        var source = links[0].IsRerun ? null : links[0].Link;
        var steps = source?.FromStep is null
            ? []
            : await reads.QueryAsync(
                new Statement($"SELECT steps FROM {runs} WHERE run_id = @run", id),
                row => JsonSerializer.Deserialize(row.GetString(0), RunJson.Default.ImmutableArrayStepState),
                cancellationToken
            );
        return new RerunLinks(
            source,
            [
                .. steps
                    .SelectMany(all => all)
                    .Where(step => step is { ReusedFrom: not null, Status: StepStatus.Done })
                    .Select(step => new ReusedStep(step.Id, step.ReusedFrom!.Value, step.IsCorrected is true)),
            ],
            [.. links.Where(link => link.IsRerun).Select(link => link.Link)]
        );
    }
}
