using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Deletes the messages that were sent to erased runs.</summary>
internal static class MessageErasure
{
    public static void Erase(IUnitOfWork work, IReadOnlyList<Guid> ids) =>
        work.Execute($"DELETE FROM coordination.run_message WHERE run_id {ids:in}");
}
