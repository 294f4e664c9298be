using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Sagas.Registry;

/// <summary>
/// Records each worker's release in <c>monitor_turn</c>, beside the heartbeats that state the releases of hosts. The row has the time of the
/// announcement. Hosts up to 0.4 update only <c>agent_instance</c>, so different times show that such a host has stored the last one.
/// </summary>
internal static class WorkerReleases
{
    /// <summary>Joins the row <c>r</c> to <c>agent_instance i</c>. Its <c>owner</c> is the release, or empty if that is unknown.</summary>
    public static Sql Join => $"LEFT JOIN coordination.monitor_turn r ON r.name = {Name} AND r.until_at = i.last_seen_at";

    /// <summary>Selects the announcements that hosts of different releases have overwritten for each other, in the columns of the two tables.</summary>
    public static Sql Overwritten =>
        $"""
            SELECT i.agent_type, i.instance, r.until_at AS last_seen_at, i.interval_ms, r.owner AS library_version
            FROM coordination.agent_instance i JOIN coordination.monitor_turn r ON r.name = {Name} AND r.until_at < i.last_seen_at
            UNION ALL SELECT '', '', until_at, NULL, NULL FROM coordination.monitor_turn WHERE name = {Unversioned}
            """;

    private static Sql Unversioned => $"'last announcement without a release'";

    private static Sql Name => $"'worker ' || i.agent_type || ' ' || i.instance";

    /// <summary>Keeps the time at which a host up to 0.4 last stored an announcement. Call this before the announcement's row is overwritten.</summary>
    public static void KeepUnversioned(IUnitOfWork work, AgentAnnounced agent) =>
        work.Execute(
            $"""
            INSERT INTO coordination.monitor_turn AS kept (name, owner, until_at)
            SELECT {Unversioned}, '', i.last_seen_at FROM coordination.agent_instance i {Join}
            WHERE i.agent_type = {agent.AgentType} AND i.instance = {agent.Instance} AND r.name IS NULL
            ON CONFLICT (name) DO UPDATE SET until_at = excluded.until_at WHERE kept.until_at < excluded.until_at
            """
        );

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
