namespace Coordination.Store;

/// <summary>Deletes the pending timers of erased runs and ballots.</summary>
internal static class TimerErasure
{
    public static void Erase(IUnitOfWork work, IReadOnlyList<Guid> ids) =>
        work.Execute($"DELETE FROM coordination.outbox WHERE group_id {ids:in} AND token IS NOT NULL");
}
