using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>The statements of an erasure on the claims of its runs and ballots.</summary>
internal static class ErasedClaims
{
    /// <summary>Selects <c>run_id</c> and <c>step_id</c> of the claims that a worker is executing.</summary>
    public static Sql Running(IEnumerable<Guid> ids) =>
        $"""
            SELECT run_id, step_id FROM coordination.step_claim
            WHERE run_id {ids:in} AND state <> 'done' AND owner IS NOT NULL AND expires_at > {Sql.Now}
            """;

    public static Sql Lock(IEnumerable<Guid> ids) =>
        $"SELECT 1 FROM coordination.step_claim WHERE run_id {ids:in} ORDER BY id {Sql.ForUpdate}";

    /// <summary>Clears the commands and closes the claims, which fences a worker whose lease has expired.</summary>
    public static Sql Clear(Guid id) =>
        $$"""
            UPDATE coordination.step_claim SET message = '{}', envelope = '{}', fairness_key = '', held = FALSE, held_places = NULL,
              cancel_requested = FALSE, expires_at = CASE state WHEN 'done' THEN expires_at ELSE {{Sql.Now}} END, state = 'done'
            WHERE run_id = {{id}}
            """;
}
