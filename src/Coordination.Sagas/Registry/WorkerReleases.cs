using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Sagas.Registry;

/// <summary>
/// Records each worker's release in <c>monitor_turn</c>, beside the heartbeats that state the releases of hosts. The row has the time of the
/// announcement. Hosts up to 0.4 update only <c>agent_instance</c>, so the release is current only while both times are equal.
/// </summary>
internal static class WorkerReleases
{
    /// <summary>Joins the row <c>r</c> to <c>agent_instance i</c>. Its <c>owner</c> is the release, or empty if that is unknown.</summary>
    public static Sql Join => $"LEFT JOIN coordination.monitor_turn r ON r.name = {Name} AND r.until_at = i.last_seen_at";

    private static Sql Name => $"'worker ' || i.agent_type || ' ' || i.instance";

    /// <summary>Call this after the announcement's row is written.</summary>
    public static void Store(IUnitOfWork work, AgentAnnounced agent, TimeSpan retention)
    {
        work.Execute(
            $"""
            INSERT INTO coordination.monitor_turn (name, owner, until_at)
            SELECT {Name}, {ReleaseOf(agent)}, i.last_seen_at FROM coordination.agent_instance i
            WHERE i.agent_type = {agent.AgentType} AND i.instance = {agent.Instance}
            ON CONFLICT (name) DO UPDATE SET owner = excluded.owner, until_at = excluded.until_at
            """
        );
        var ofType = $"worker {agent.AgentType} %";
        work.Execute($"DELETE FROM coordination.monitor_turn WHERE name LIKE {ofType} AND until_at < {-retention:fromNow}");
    }

    /// <summary>Returns the announced release, or else the oldest one whose workers always send these members.</summary>
    private static string ReleaseOf(AgentAnnounced agent) =>
        agent switch
        {
            { LibraryVersion: { } announced } => announced,
            { Claims: true, Calls: not null, IntervalMs: not null } => "0.3",
            { Claims: true, Calls: not null } => "0.2",
            _ => "",
        };
}
