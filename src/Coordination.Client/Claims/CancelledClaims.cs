using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>The claims of attempts that were cancelled after a worker had begun them, until their unfinished effects have been examined.</summary>
internal sealed class CancelledClaims(IUnitOfWorkFactory units)
{
    private const int Batch = 50;
    private static readonly TimeSpan Settled = TimeSpan.FromSeconds(30);

    private readonly SqlDialect sql = units.Dialect;

    /// <summary>Returns an SQL condition that is true if no live worker holds the step in the parameters <c>@run</c> and <c>@step</c>.</summary>
    public static string NoWorker(SqlDialect sql) =>
        $"NOT EXISTS (SELECT 1 FROM {sql.Table("step_claim")} WHERE run_id = @run AND step_id = @step AND state = 'open' AND owner IS NOT NULL AND expires_at > (SELECT {sql.Now}))";

    /// <summary>Finds a batch of claims whose effects have not changed for a while.</summary>
    public Task<IReadOnlyList<(Guid Id, Guid RunId, string StepId, bool Compensating)>> FindAsync(CancellationToken cancellationToken) =>
        units.QueryAsync(
            $"""
            SELECT id, run_id, step_id, compensating FROM coordination.step_claim AS c
            WHERE state = 'done' AND cancel_requested AND epoch > 0 AND claimed_at < (SELECT {-Settled:fromNow})
              AND NOT EXISTS (SELECT 1 FROM coordination.effect AS e WHERE e.run_id = c.run_id AND e.step_id = c.step_id
                AND e.compensating = c.compensating
                AND e.status IN ('open', 'unknown', 'accepted') AND e.changed_at >= (SELECT {-Settled:fromNow}))
            ORDER BY claimed_at LIMIT {Batch:literal}
            """,
            row => (row.Id("id"), row.Id("run_id"), row.Text("step_id"), row.Bool("compensating")),
            cancellationToken
        );

    public Statement Postpone(Guid id) => Update(id, $"claimed_at = {Sql.Now}");

    public Statement MarkExamined(Guid id) => Update(id, $"cancel_requested = FALSE");

    private Statement Update(Guid id, Sql set) =>
        sql.Statement($"UPDATE coordination.step_claim SET {set} WHERE id = {id} AND cancel_requested");
}
