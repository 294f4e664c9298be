using Coordination.Persistence;

namespace Coordination.Sagas.Runs;

/// <summary>Deletes conversations that have had no turn for their retention period. The runs of their turns have a retention of their own.</summary>
internal static class ConversationRetention
{
    private const int Batch = 20;

    /// <summary>Deletes one batch, and returns whether there may be more.</summary>
    public static async Task<bool> RemoveAsync(IUnitOfWorkFactory units, TimeSpan keep, CancellationToken cancellationToken)
    {
        await using var work = units.Create(alone: true);
        await work.GetTransactionAsync(cancellationToken);
        var idle = await work.QueryAsync(
            $"""
            SELECT id FROM coordination.conversation WHERE active_at < (SELECT {-keep:fromNow}) AND settled_turn = last_turn
            ORDER BY active_at LIMIT {Batch} {Sql.ForUpdateSkipLocked}
            """,
            row => row.Id("id"),
            cancellationToken
        );
        if (idle.Count == 0)
            return false;
        await ConversationStore.Of(work.Dialect).RemoveAsync(work, idle, cancellationToken);
        await work.CommitAsync(cancellationToken);
        return idle.Count == Batch;
    }

    /// <summary>
    /// Deletes one batch of the tombstones of deleted turns, and returns whether there may be more. A repeated message has the same run id, so its tombstone must
    /// outlast the run and its journal.
    /// </summary>
    public static async Task<bool> RemoveTombstonesAsync(IUnitOfWorkFactory units, TimeSpan keep, CancellationToken cancellationToken)
    {
        Sql remove = $"""
            DELETE FROM coordination.conversation_tombstone WHERE run_id IN (
              SELECT d.run_id FROM coordination.conversation_tombstone d WHERE d.ended_at < (SELECT {-keep:fromNow})
                AND NOT EXISTS (SELECT 1 FROM coordination.run r WHERE r.run_id = d.run_id)
                AND NOT EXISTS (SELECT 1 FROM coordination.effect_journal j WHERE j.run_id = d.run_id)
              LIMIT 1000)
            """;
        return await units.ExecuteAsync(remove, cancellationToken) > 0;
    }
}
