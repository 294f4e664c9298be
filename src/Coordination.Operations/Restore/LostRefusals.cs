using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Runs;

namespace Coordination.Operations;

/// <summary>Reads what was refused or taken back, from the old database and from the restored one.</summary>
internal sealed class LostRefusals(IUnitOfWorkFactory units)
{
    /// <summary>A run that has failed and left an effect may go on, because cancelling it would lose the record of that effect.</summary>
    public async Task<IReadOnlyList<Guid>> RunsAsync(DateTimeOffset since, CancellationToken ct)
    {
        string[] reversals = [HistoryEvents.StepCompensating, HistoryEvents.CalledUndoing, HistoryEvents.StepReversed];
        var runs = await units.QueryAsync(
            $"""
            SELECT run_id, status IN ('Cancelling', 'Cancelled', 'Compensating') OR EXISTS (
                SELECT 1 FROM coordination.run_history h WHERE h.run_id = r.run_id
                    AND (h.type {reversals:in} OR h.type = {HistoryEvents.CleanUpStarted})) AS is_taken_back
            FROM coordination.run r WHERE status NOT IN ('Running', 'Completed', 'Partial') AND (ended_at IS NULL OR ended_at >= {since})
            UNION SELECT run_id, TRUE FROM coordination.run_history WHERE type {reversals:in} AND at >= {since}
            """,
            row => (Id: row.Id("run_id"), IsTakenBack: row.Bool("is_taken_back")),
            ct
        );
        HashSet<Guid> refused = [.. await units.QueryAsync($"SELECT id FROM coordination.refused_run", row => row.Id("id"), ct)];
        foreach (var (id, isTakenBack) in runs)
        {
            if (isTakenBack || (await RunAccount.ReadAsync(units, id, ct)).Standing.Count == 0)
                refused.Add(id);
        }

        return [.. refused.Order()];
    }

    /// <summary>
    /// Only the agent knows what an answer or an option means, so everything counts that is not known to be an
    /// approval. So does a fallback: the call that it has replaced could now succeed.
    /// </summary>
    public Task<IReadOnlyList<SavedDecision>> DecisionsAsync(DateTimeOffset since, CancellationToken ct) =>
        units.QueryAsync(
            $"""
            SELECT run_id AS id, step_id, type AS kind, at FROM coordination.run_history
            WHERE type IN ({HistoryEvents.QuestionAnswered}, {HistoryEvents.BallotDecided}, {HistoryEvents.CleanUpStarted}) AND at >= {since}
                AND COALESCE(data, '') NOT LIKE '%"approved":"true"%' AND COALESCE(data, '') NOT LIKE {$"%\"question\":\"{InputRequired.EffectQuestion}%"}
            UNION ALL SELECT ballot_id, NULL, {HistoryEvents.BallotDecided}, decided_at FROM coordination.ballot
            WHERE status = 'Decided' AND decided_at >= {since} AND COALESCE(run_id, ballot_id) = ballot_id
            UNION ALL SELECT j.run_id, j.step_id, j.tool, j.at FROM coordination.effect_journal j
            WHERE j.kind = {JournalKind.Decision} AND j.tool = {JournalKind.FallbackTool} AND j.at >= {since}
            ORDER BY 4, 1
            """,
            row => new SavedDecision(row.Id("id"), row.TextOrNull("step_id"), row.Text("kind"), row.Time("at")),
            ct
        );

    /// <summary>Returns the decisions that this database lacks, and that would be made again.</summary>
    public async Task<IReadOnlyList<SavedDecision>> LostAsync(RestoreFile file, RepeatRules rules, CancellationToken ct)
    {
        var open = await units.QueryAsync(
            $"SELECT ballot_id FROM coordination.ballot WHERE status <> 'Decided'",
            row => row.Id("ballot_id"),
            ct
        );
        var lost = (file.Decisions ?? []).Except(await DecisionsAsync((file.Since ?? DateTimeOffset.UnixEpoch).ToUniversalTime(), ct));
        return [.. lost.Where(decision => decision.StepId is null ? open.Contains(decision.Id) : rules.MayContinue(decision.Id))];
    }

    private Task<IReadOnlyList<SavedStep>> StepsAsync(string[] events, CancellationToken ct) =>
        units.QueryAsync(
            $"SELECT DISTINCT run_id, step_id FROM coordination.run_history WHERE type {events:in} ORDER BY run_id, step_id",
            row => new SavedStep(row.Id("run_id"), row.Text("step_id")),
            ct
        );

    public Task<IReadOnlyList<SavedStep>> CompensatedAsync(CancellationToken ct) =>
        StepsAsync([HistoryEvents.StepCompensated, HistoryEvents.StepReversed], ct);

    public Task<IReadOnlyList<SavedStep>> CleanedUpAsync(CancellationToken ct) => StepsAsync([HistoryEvents.CleanUpCompleted], ct);

    /// <summary>Finds the reversals that the ended runs of this database have not recorded, because the backup lacks their steps' results.</summary>
    public async Task<IReadOnlyList<(SavedStep Step, string Only, string Tenant)>> UnrecordedAsync(RestoreFile file, CancellationToken ct)
    {
        var compensated = file.Compensated.Except(await CompensatedAsync(ct)).ToHashSet();
        var cleanedUp = (file.CleanedUp ?? []).Except(await CleanedUpAsync(ct)).ToHashSet();
        var steps = await units.QueryAsync(
            $"""
            SELECT s.run_id, s.step_id, s.status, r.tenant FROM coordination.coord_v1_steps s JOIN coordination.run r ON r.run_id = s.run_id
            WHERE s.run_id {compensated.Union(cleanedUp).Select(step => step.RunId).Distinct():in} AND r.ended_at IS NOT NULL
                AND s.attempt > 0 AND s.status <> 'compensating' AND NOT EXISTS (SELECT 1 FROM coordination.erasure e WHERE e.id = r.run_id)
            """,
            row => (Step: new SavedStep(row.Id("run_id"), row.Text("step_id")), Status: row.Text("status"), Tenant: row.Text("tenant")),
            ct
        );
        return
        [
            .. steps.Where(one => compensated.Contains(one.Step)).Select(one => (one.Step, RecordReversal.OwnEffects, one.Tenant)),
            .. steps
                .Where(one =>
                    cleanedUp.Contains(one.Step) && one.Status is StepStatusNames.CompensationFailed or StepStatusNames.CompensationWait
                )
                .Select(one => (one.Step, RecordReversal.CleanUp, one.Tenant)),
        ];
    }
}
