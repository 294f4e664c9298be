using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Clears the notes of the stops on erased runs.</summary>
internal static class StopErasure
{
    public static void Erase(IUnitOfWork work, IReadOnlyList<Guid> ids) =>
        work.Execute($"UPDATE coordination.fleet_stop SET note = NULL WHERE run_id {ids:in}");
}
