using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Writes the table <c>run_rerun</c>, which links a rerun to its source and to the original run of both.</summary>
internal static class RerunTable
{
    /// <param name="sql">The database's dialect.</param>
    /// <param name="runId">The new run.</param>
    /// <param name="sourceRunId">The run whose plan it has.</param>
    /// <param name="fromStep">Null if the whole plan was submitted again.</param>
    /// <param name="requestedBy">Who asked.</param>
    public static Statement Link(SqlDialect sql, Guid runId, Guid sourceRunId, string? fromStep, string requestedBy) =>
        sql.Statement(
            $"""
            INSERT INTO coordination.run_rerun (run_id, source_run_id, original_run_id, from_step, requested_by)
            VALUES ({runId}, {sourceRunId},
              COALESCE((SELECT original_run_id FROM coordination.run_rerun WHERE run_id = {sourceRunId}), {sourceRunId}), {fromStep}, {requestedBy})
            ON CONFLICT (run_id) DO NOTHING
            """
        );
}
