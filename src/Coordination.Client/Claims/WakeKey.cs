using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>
/// Names the event that resumes a suspended step. A wake-up only makes the claim due: the step replays, checks its condition again, and is suspended again if it
/// must still wait. Each key says why its wake-up cannot miss a suspension that commits at the same moment.
/// </summary>
internal abstract record WakeKey
{
    private WakeKey() { }

    /// <summary>
    /// Wakes one step, whatever it waits for. The wake-up is counted in the claim even while a worker owns it, and the suspension compares that count under the same
    /// row lock. The waker must know the step from a record that was committed before the step checked its condition, or together with that check.
    /// </summary>
    internal sealed record Step(Guid RunId, string StepId) : WakeKey;

    /// <summary>The end of the stops on a scope. The suspension checks the stops itself, and workers repeat the wake-up for a while after a stop has ended.</summary>
    /// <param name="Scope">The scope; null wakes the steps of all scopes on which no stop is in force.</param>
    internal sealed record Stop(string? Scope) : WakeKey;

    /// <summary>A worker with this contract and definition. Such a worker finds the claim at its next poll, so it needs no wake-up.</summary>
    internal sealed record Worker(string? Contract, string? Definition) : WakeKey;

    /// <summary>
    /// Wakes, as <see cref="Step"/> does, the steps of a run that have journaled a wait for messages of this name. They check again after that record is committed. On
    /// PostgreSQL the function <c>message_send</c> does it, under a lock that excludes this check.
    /// </summary>
    internal sealed record Message(Guid RunId, string Name) : WakeKey;

    /// <summary>Builds the statement that wakes at most <paramref name="limit"/> steps that wait for this key.</summary>
    public Statement Wake(SqlDialect sql, int limit = 1) =>
        sql.Statement(
            this switch
            {
                Step step => Steps(step.RunId, $"step_id = {step.StepId}"),
                Message message => Waiting(message.RunId, JournalKind.MessageWaitTool(message.Name)),
                Stop { Scope: null } => Unstopped(limit),
                _ => throw new InvalidOperationException($"{this} has no wake-up of its own."),
            }
        );

    private static Sql Steps(Guid runId, Sql which) =>
        $"""
            UPDATE coordination.step_claim SET wakes = wakes + 1, expires_at = CASE WHEN owner IS NULL THEN {Sql.Now} ELSE expires_at END
            WHERE run_id = {runId} AND {which} AND state = 'open' AND (owner IS NOT NULL OR (needs_contract IS NULL AND needs_definition IS NULL))
            """;

    private static Sql Waiting(Guid runId, string tool) =>
        Steps(runId, $"step_id IN (SELECT step_id FROM coordination.effect_journal WHERE run_id = {runId} AND tool = {tool})");

    private static Sql Unstopped(int limit) =>
        $"""
            UPDATE coordination.step_claim SET held = FALSE, expires_at = {Sql.Now} WHERE id IN (SELECT id FROM coordination.step_claim AS c
              WHERE state = 'open' AND owner IS NULL AND held AND {Sql.Of(sql => StopStore.None(sql, "c.held_places"))}
              ORDER BY expires_at LIMIT {limit} {Sql.ForUpdateSkipLocked})
            """;
}
