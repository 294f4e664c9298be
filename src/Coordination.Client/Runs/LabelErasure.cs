using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Deletes the labels of erased runs and ballots.</summary>
internal static class LabelErasure
{
    public static void Erase(IUnitOfWork work, IReadOnlyList<Guid> ids) =>
        work.Execute($"DELETE FROM coordination.run_label WHERE run_id {ids:in}");
}
