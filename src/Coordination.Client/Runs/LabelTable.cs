using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>
/// The statements on <c>run_label</c>, which has one row for each label of a run or ballot. A run's journal outlives the run, so retention first retires the labels by
/// setting <c>run_ended_at</c>, and deletes them with the journal. A new run with the same id does not have the retired labels. A ballot keeps its labels.
/// </summary>
internal static class LabelTable
{
    private static readonly Sql Insert = $"INSERT INTO coordination.run_label (run_id, label, tenant, kind)";
    private static readonly Sql OrRevive = $"ON CONFLICT (run_id, label) DO UPDATE SET tenant = excluded.tenant, run_ended_at = NULL";

    public static Sql Add(Guid runId, string tenant, string label) => $"{Insert} VALUES ({runId}, {label}, {tenant}, 'run') {OrRevive}";

    /// <summary>Copies a run's labels to another run or to a ballot.</summary>
    public static Sql Inherit(Guid heirId, Guid sourceRunId, bool isBallot = false)
    {
        var kind = isBallot ? "ballot" : "run";
        return $"""
            {Insert} SELECT {heirId}, label, tenant, {kind} FROM coordination.run_label
            WHERE run_id = {sourceRunId} AND run_ended_at IS NULL {OrRevive}
            """;
    }

    /// <summary>Selects the column <c>label</c> of a run.</summary>
    public static Sql Of(Guid runId) => $"SELECT label FROM coordination.run_label WHERE run_id = {runId} AND run_ended_at IS NULL";

    /// <summary>Selects the ids of the runs and ballots that have any of these labels.</summary>
    public static Sql Having(IReadOnlyList<string> labels) =>
        $"SELECT run_id FROM coordination.run_label WHERE label {labels:in} AND run_ended_at IS NULL";

    /// <summary>Retires the labels of runs that are about to be deleted, and of their reruns that never started.</summary>
    public static Sql Retire(IReadOnlyList<Guid> runs) =>
        $"""
            UPDATE coordination.run_label
            SET run_ended_at = COALESCE((SELECT r.ended_at FROM coordination.run r WHERE r.run_id = run_label.run_id), {Sql.Now})
            WHERE run_ended_at IS NULL AND run_id IN (
              SELECT r.run_id FROM coordination.run r WHERE r.run_id {runs:in}
              UNION ALL
              SELECT l.run_id FROM coordination.run_rerun l
              WHERE l.source_run_id {runs:in} AND NOT EXISTS (SELECT 1 FROM coordination.run r WHERE r.run_id = l.run_id))
            """;
}
