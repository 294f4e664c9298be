using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Checks all suspended attempts at once, so that none needs a poll of its own. Both statements start from the waiting work.</summary>
internal sealed class SuspendedClaims(IUnitOfWorkFactory units)
{
    /// <summary>
    /// Wakes the steps that have missed a message or the end of a child run, and returns their number. Either event makes a claim due, so a claim that is not due
    /// and was last taken before the event has lost its wake-up.
    /// </summary>
    public Task<int> WakeMissedAsync(CancellationToken cancellationToken) =>
        units.ExecuteAsync(
            $"""
            UPDATE coordination.step_claim SET wakes = wakes + 1, expires_at = {Sql.Now}
            WHERE id IN (SELECT c.id FROM coordination.step_claim c
              WHERE c.state = 'open' AND c.owner IS NULL AND c.expires_at > (SELECT {Sql.Now})
                AND c.needs_contract IS NULL AND c.needs_definition IS NULL
                AND ((SELECT 1 FROM coordination.run_message m
                      WHERE m.run_id = c.run_id AND m.read_at IS NULL AND m.sent_at > c.claimed_at
                        AND EXISTS (SELECT 1 FROM coordination.effect_journal j
                          WHERE j.run_id = c.run_id AND j.step_id = c.step_id AND {JournalKind.InSql.WaitsFor("m.name")}) LIMIT 1) = 1
                  OR (SELECT 1 FROM coordination.run_child k JOIN coordination.run r ON r.run_id = k.run_id
                      WHERE k.parent_run_id = c.run_id AND r.parent_step_id = c.step_id AND r.parent_call IS NOT NULL
                        AND r.ended_at > c.claimed_at LIMIT 1) = 1)
              {Sql.ForUpdateSkipLocked})
            """,
            cancellationToken
        );

    /// <summary>Returns the ended attempts of each step whose poll is not due within the given time, with the token of that poll's timer.</summary>
    public Task<IReadOnlyList<(Guid Token, Guid RunId, string StepId, int Attempt)>> EndedAsync(
        TimeSpan within,
        CancellationToken cancellationToken
    ) =>
        units.QueryAsync(
            $"""
            SELECT o.token, c.run_id, c.step_id, c.attempt
            FROM coordination.outbox o CROSS JOIN coordination.step_claim c
            WHERE o.token IS NOT NULL AND o.due_at > (SELECT {within:fromNow}) AND {BodyHas("'\"kind\":\"timeout\"'")}
              AND c.run_id = o.group_id AND c.state = 'done' AND c.epoch > 1 AND {BodyHas("'\"stepId\":\"' || c.step_id || '\"'")}
            """,
            row => (row.Id("token"), row.Id("run_id"), row.Text("step_id"), row.Int("attempt")),
            cancellationToken
        );

    private static Sql BodyHas(string text) =>
        Sql.Of(sql => sql.Contains(sql.IsSqlite ? "CAST(o.body AS TEXT)" : "encode(o.body, 'escape')", text));
}
