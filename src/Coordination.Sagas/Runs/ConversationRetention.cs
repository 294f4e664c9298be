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
        work.Execute($"DELETE FROM coordination.conversation WHERE id {idle:in}");
        work.Execute($"DELETE FROM coordination.conversation_turn WHERE conversation_id {idle:in}");
        await work.CommitAsync(cancellationToken);
        return idle.Count == Batch;
    }
}
