using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>
/// The table <c>effect_journal</c>. An append is one statement: it locks the claim against a takeover, numbers the record and chains it to the
/// previous one. Two processes that append to one run concurrently get the same number; the database accepts one, and the other retries. An attempt
/// is fenced as soon as a later attempt of its step is claimed, so two attempts never act for one step. No call starts after cancellation is
/// requested, but the outcome of a call in flight is recorded even after the attempt's reply.
/// </summary>
internal sealed class JournalStore(IUnitOfWorkFactory units, ClaimOwner owner)
{
    /// <summary>Rolls back an append by a worker whose claim was taken over.</summary>
    public const string Fenced = "the claim was taken over (FENCED)";

    private readonly string claims = units.Dialect.Table("step_claim");

    // One text for each kind, so that the database plans each of them once.
    private readonly JournalInsert intents = Insert(
        units.Dialect,
        " AND state = 'open' AND NOT cancel_requested",
        $" AND {StopStore.None(units.Dialect, "@places")}"
    );
    private readonly JournalInsert outcomes = Insert(units.Dialect, "", "");
    private readonly JournalInsert others = Insert(units.Dialect, " AND state = 'open'", "");

    private static JournalInsert Insert(SqlDialect sql, string claimIs, string andIf)
    {
        var table = sql.Table("step_claim");
        var held = $"id = @claim AND epoch = @epoch AND owner = @worker{claimIs}";
#if PLANTED_BUGS
        held = Failpoint.IsBroken(PlantedBugs.NoFence) ? "id = @claim" : held;
#endif
        return new JournalInsert(
            sql,
            $"(SELECT id FROM {table} WHERE {held} {sql.ForShare})",
            $"NOT EXISTS (SELECT 1 FROM {table} AS n WHERE n.run_id = @run AND n.step_id = @step AND n.attempt > @attempt){andIf}",
            Fenced
        );
    }

    /// <summary>Adds a record to the unit of work. The whole unit fails with <see cref="Fenced"/> if this worker no longer owns the claim.</summary>
    public void Append(IUnitOfWork work, StepClaim claim, JournalRecord record)
    {
        record = record.Worker == owner.Name ? record : record with { Worker = owner.Name };
        StatementParameter held = ("claim", claim.Id, ColumnKind.Uuid);
        work.Execute(
            record.Kind switch
            {
                JournalKind.Intent => intents.Of(record, held, ("places", claim.Scopes + record.CallScopes, ColumnKind.Text)),
                JournalKind.Outcome => outcomes.Of(record, held),
                _ => others.Of(record, held),
            }
        );
    }

    /// <summary>Whether this worker still owns the claim but its cancellation was requested, which also causes <see cref="Fenced"/>.</summary>
    public async Task<bool> IsCancelledAsync(StepClaim claim, CancellationToken cancellationToken) =>
        (
            await units.QueryAsync(
                new Statement(
                    $"SELECT 1 FROM {claims} WHERE id = @claim AND epoch = @epoch AND owner = @worker AND state = 'open' AND cancel_requested",
                    ("claim", claim.Id, ColumnKind.Uuid),
                    ("epoch", claim.Epoch, ColumnKind.Int64),
                    ("worker", owner.Name, ColumnKind.Text)
                ),
                row => row.GetInt32(0),
                cancellationToken
            )
        ).Count > 0;
}
