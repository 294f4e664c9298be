using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Deletes the large values of erased runs and ballots.</summary>
internal static class BodyErasure
{
    public static void Erase(IUnitOfWork work, IReadOnlyList<Guid> ids) =>
        work.Execute($"DELETE FROM coordination.stored_body WHERE run_id {ids:in}");
}
