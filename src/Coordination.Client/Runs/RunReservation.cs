using System.Data.Common;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>
/// Reserves a run's id for one plan in the commit of its submission. Of two callers that submit different plans before a host has accepted either, the second
/// is refused. A rejection or a dead letter frees the id.
/// </summary>
internal static class RunReservation
{
    /// <summary>Returns a statement that fails if the id is reserved for another plan.</summary>
    public static Statement Of(SqlDialect sql, Guid runId, string planHash) =>
        sql.IsSqlite
            ? sql.Statement(
                $"""
                INSERT INTO run_reservation (run_id, refusals, plan_hash, at)
                VALUES ({runId}, (SELECT count(*) FROM run_rejection WHERE run_id = {runId})
                  + (SELECT count(*) FROM dead_letter WHERE group_id = {runId} AND message_type LIKE 'run.submit.%'), {planHash}, {Sql.Now})
                ON CONFLICT DO NOTHING
                """
            )
            : new Statement(
                "SELECT coordination.reserve_run(@run, @plan)",
                ("run", runId, ColumnKind.Uuid),
                ("plan", planHash, ColumnKind.Text)
            )
            {
                ForMany = """SELECT coordination.reserve_run(r."run", r."plan") FROM {rows}""",
            };

    public static bool IsTaken(Exception error) =>
        (error as DbException ?? error.InnerException as DbException)?.Message.Contains(
            "the id is reserved for another plan",
            StringComparison.Ordinal
        )
            is true;
}
