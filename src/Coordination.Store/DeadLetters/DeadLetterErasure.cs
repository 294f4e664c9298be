using System.Text;

namespace Coordination.Store;

/// <summary>Deletes the dead letters of erased runs and ballots.</summary>
internal static class DeadLetterErasure
{
    public static void Erase(IUnitOfWork work, IReadOnlyList<Guid> ids)
    {
        Sql letters = $"coordination.dead_letter WHERE group_id {ids:in}";
        work.Execute($"DELETE FROM coordination.redelivery WHERE message_id IN (SELECT message_id FROM {letters})");
        work.Execute($"DELETE FROM {letters}");
    }

    /// <summary>Deletes the dead letters of ballots without a run, which name their ballot only in the body.</summary>
    public static void EraseByBody(IUnitOfWork work, IReadOnlyList<Guid> ballots)
    {
        foreach (var id in ballots.Select(ballot => Encoding.UTF8.GetBytes(ballot.ToString())))
        {
            var namesBallot = work.Dialect.ContainsBytes($"body", id);
            work.Execute($"DELETE FROM coordination.dead_letter WHERE group_id IS NULL AND {namesBallot}");
        }
    }
}
