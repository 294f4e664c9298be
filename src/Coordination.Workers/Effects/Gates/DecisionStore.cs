using Coordination.Persistence;

namespace Coordination.Workers;

/// <summary>
/// The table <c>decision_use</c> has one row per consumed decision, so that none is used twice. A row is written with the effect's intent and never
/// deleted, because the decision could then be used again. This class also reads <c>ballot_decision</c>, which the ballots write.
/// </summary>
internal sealed class DecisionStore(IUnitOfWorkFactory units)
{
    /// <summary>Rolls back an intent whose decision is consumed or no longer exists.</summary>
    public const string Refused = "the decision does not allow the effect";

    public async Task<(StoredDecision? Decision, DecisionUse? Use)> FindAsync(Guid ballotId, CancellationToken cancellationToken)
    {
        var rows = await units.QueryAsync(
            $"""
            SELECT d.tenant, d.outcome, d.option, d.arguments_hash, d.tier, d.policy, d.run_id, d.step_id,
              u.effect_key, u.run_id AS used_by_run, u.step_id AS used_by_step, u.used_at
            FROM (SELECT {ballotId} AS ballot_id) AS b
            LEFT JOIN coordination.ballot_decision AS d ON d.ballot_id = b.ballot_id
            LEFT JOIN coordination.decision_use AS u ON u.ballot_id = b.ballot_id
            """,
            row =>
                (
                    row.IsNull("tenant")
                        ? null
                        : new StoredDecision(
                            row.Text("tenant"),
                            row.Text("outcome"),
                            row.TextOrNull("option"),
                            row.BytesOrNull("arguments_hash") is { } hash ? Convert.ToHexStringLower(hash) : null,
                            row.Text("tier"),
                            row.Text("policy"),
                            row.IdOrNull("run_id"),
                            row.TextOrNull("step_id")
                        ),
                    row.IsNull("effect_key")
                        ? null
                        : new DecisionUse(row.Text("effect_key"), row.Id("used_by_run"), row.Text("used_by_step"), row.Time("used_at"))
                ),
            cancellationToken
        );
        return rows[0];
    }

    /// <summary>
    /// Consumes the decision for this effect in the unit of work. The statement repeats the conditions of <see cref="DecisionGateRules"/>, so that it
    /// catches any change between the check and the commit. Of two concurrent effects, one waits for the other and is refused.
    /// </summary>
    public void Redeem(IUnitOfWork work, StepClaim claim, EffectIntent intent)
    {
        var (decision, runId, stepId) = (intent.Decision!, claim.Command.RunId, claim.Command.StepId);
        var (hash, otherHash) = (
            Convert.FromHexString(intent.ArgsHash),
            Convert.FromHexString(intent.OtherForm?.ArgsHash ?? intent.ArgsHash)
        );
        var (inputHash, otherInputHash) = (
            Convert.FromHexString(intent.InputHashes.FirstOrDefault(intent.ArgsHash)),
            Convert.FromHexString(intent.InputHashes.LastOrDefault(intent.ArgsHash))
        );
        var tier = intent.Tool.Tier ?? DecisionGateRules.LowestTier;
        Sql use = $"""
            INSERT INTO coordination.decision_use AS u (ballot_id, effect_key, run_id, step_id, used_at)
            SELECT d.ballot_id, {intent.Key}, {runId}, {stepId}, {Sql.Now} FROM coordination.ballot_decision AS d
            WHERE d.ballot_id = {decision.BallotId} AND d.tenant = {claim.Envelope.Tenant} AND d.option = {decision.Option}
              AND d.arguments_hash IN ({hash}, {otherHash}, {inputHash}, {otherInputHash}) AND d.tier >= {tier}
              AND (d.run_id IS NULL OR (d.run_id = {runId} AND d.step_id = {stepId})) AND d.policy = COALESCE({intent.Tool.Policy}, d.policy)
            ON CONFLICT (ballot_id) DO UPDATE SET effect_key = excluded.effect_key WHERE u.effect_key = excluded.effect_key
            """;
        work.Execute(use.For(units.Dialect) with { MustAffect = Refused });
    }
}
