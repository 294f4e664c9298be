using Coordination.Persistence;

namespace Coordination.Workers;

/// <summary>
/// The table <c>decision_use</c> has one row per consumed decision, so that none is used twice. A row is written with the effect's intent and never
/// deleted, because the decision could then be used again. This class also reads <c>ballot_decision</c>, which the ballots module writes and which a
/// database without ballots does not have.
/// </summary>
internal sealed class DecisionStore(IUnitOfWorkFactory units)
{
    /// <summary>Rolls back an intent whose decision is consumed or no longer exists.</summary>
    public const string Refused = "the decision does not allow the effect";

    private readonly SqlDialect sql = units.Dialect;
    private readonly string decisions = units.Dialect.Table("ballot_decision");
    private readonly string uses = units.Dialect.Table("decision_use");
    private bool exists;

    public async Task<(StoredDecision? Decision, DecisionUse? Use)> FindAsync(Guid ballotId, CancellationToken cancellationToken)
    {
        if (!await ExistsAsync(cancellationToken))
        {
            return default;
        }

        var rows = await units.QueryAsync(
            new Statement(
                $"""
                SELECT d.tenant, d.outcome, d.option, d.arguments_hash, d.tier, d.policy, d.run_id, d.step_id, u.effect_key, u.run_id, u.step_id, u.used_at
                FROM (SELECT @ballot AS ballot_id) AS b
                LEFT JOIN {decisions} AS d ON d.ballot_id = b.ballot_id
                LEFT JOIN {uses} AS u ON u.ballot_id = b.ballot_id
                """,
                ("ballot", ballotId, ColumnKind.Uuid)
            ),
            row =>
                (
                    row.IsDBNull(0)
                        ? null
                        : new StoredDecision(
                            row.GetString(0),
                            row.GetString(1),
                            row.IsDBNull(2) ? null : row.GetString(2),
                            row.IsDBNull(3) ? null : Convert.ToHexStringLower(row.GetFieldValue<byte[]>(3)),
                            row.GetString(4),
                            row.GetString(5),
                            row.IsDBNull(6) ? null : sql.ReadGuid(row, 6),
                            row.IsDBNull(7) ? null : row.GetString(7)
                        ),
                    row.IsDBNull(8)
                        ? null
                        : new DecisionUse(row.GetString(8), sql.ReadGuid(row, 9), row.GetString(10), sql.ReadTime(row, 11))
                ),
            cancellationToken
        );
        return rows[0];
    }

    /// <summary>
    /// Consumes the decision for this effect in the unit of work. The statement repeats the conditions of <see cref="DecisionGateRules"/>, so that it
    /// catches any change between the check and the commit. Of two concurrent effects, one waits for the other and is refused.
    /// </summary>
    public void Redeem(IUnitOfWork work, StepClaim claim, EffectIntent intent) =>
        work.Execute(
            new Statement(
                $"""
                INSERT INTO {uses} AS u (ballot_id, effect_key, run_id, step_id, used_at)
                SELECT d.ballot_id, @key, @run, @step, {sql.Now} FROM {decisions} AS d
                WHERE d.ballot_id = @ballot AND d.tenant = @tenant AND d.option = @option AND d.arguments_hash IN (@args_hash, @other_hash) AND d.tier >= @tier
                  AND (d.run_id IS NULL OR (d.run_id = @run AND d.step_id = @step)) AND d.policy = COALESCE(@policy, d.policy)
                ON CONFLICT (ballot_id) DO UPDATE SET effect_key = excluded.effect_key WHERE u.effect_key = excluded.effect_key
                """,
                ("ballot", intent.Decision!.BallotId, ColumnKind.Uuid),
                ("tenant", claim.Envelope.Tenant, ColumnKind.Text),
                ("option", intent.Decision.Option, ColumnKind.Text),
                ("args_hash", Convert.FromHexString(intent.ArgsHash), ColumnKind.Bytes),
                ("other_hash", Convert.FromHexString(intent.OtherForm?.ArgsHash ?? intent.ArgsHash), ColumnKind.Bytes),
                ("tier", intent.Tool.Tier ?? DecisionGateRules.LowestTier, ColumnKind.Text),
                ("policy", intent.Tool.Policy, ColumnKind.Text),
                ("key", intent.Key, ColumnKind.Text),
                ("run", claim.Command.RunId, ColumnKind.Uuid),
                ("step", claim.Command.StepId, ColumnKind.Text)
            )
            {
                MustAffect = Refused,
            }
        );

    /// <summary>Checks that the table exists before it is queried: on PostgreSQL a statement on a missing table fails those sent with it.</summary>
    private async Task<bool> ExistsAsync(CancellationToken cancellationToken) =>
        exists = exists || await units.QueryAsync(sql.TableExists("ballot_decision"), _ => 1, cancellationToken) is [_];
}
