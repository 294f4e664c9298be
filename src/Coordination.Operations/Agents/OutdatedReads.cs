using Coordination.Persistence;
using Coordination.Sagas.Registry;
using Npgsql;

namespace Coordination.Operations;

/// <summary>Reads the evidence for <see cref="OutdatedRules"/>. <c>migrate --check</c> also does so on an empty database, or one of any release.</summary>
internal static class OutdatedReads
{
    private static readonly Sql MaxInstances = $"5000";

    /// <summary>Returns null if the database role may not read the evidence.</summary>
    public static async Task<IReadOnlyList<OutdatedProcess>?> ReadAsync(IQueries queries, CancellationToken cancellationToken)
    {
        try
        {
            var announcements = await OrNoneAsync(AnnouncementsAsync(queries, cancellationToken));
            var heartbeats = await OrNoneAsync(HostPresence.HeartbeatsAsync(queries, cancellationToken));
            var claimants = await OrNoneAsync(ClaimantsAsync(queries, announcements, cancellationToken));
            var now = await queries.QueryAsync($"SELECT {Sql.Now} AS read_at", row => row.Time("read_at"), cancellationToken);
            return OutdatedRules.Of(announcements, heartbeats, claimants.ToHashSet(), now[0]);
        }
        catch (PostgresException error) when (error.SqlState == PostgresErrorCodes.InsufficientPrivilege)
        {
            return null;
        }
    }

    private static async Task<IReadOnlyList<StoredAnnouncement>> AnnouncementsAsync(IQueries queries, CancellationToken cancellationToken)
    {
        try
        {
            return await QueryAsync(
                $"i.interval_ms, r.owner AS library_version",
                $"{WorkerReleases.Join} UNION ALL {WorkerReleases.Overwritten}"
            );
        }
        catch (PostgresException error) when (error.SqlState is PostgresErrorCodes.UndefinedColumn or PostgresErrorCodes.UndefinedTable)
        {
            return await QueryAsync($"NULL AS interval_ms, NULL AS library_version", Sql.Empty);
        }

        Task<IReadOnlyList<StoredAnnouncement>> QueryAsync(Sql laterColumns, Sql releases) =>
            queries.QueryAsync(
                $"""
                SELECT i.agent_type, i.instance, i.last_seen_at, {laterColumns} FROM coordination.agent_instance i {releases}
                ORDER BY 3 DESC LIMIT {MaxInstances}
                """,
                row => new StoredAnnouncement(
                    row.Text("agent_type"),
                    row.Text("instance"),
                    row.Time("last_seen_at"),
                    row.LongOrNull("interval_ms"),
                    IsVersioned: !row.IsNull("library_version"),
                    row.TextOrNull("library_version") is { Length: > 0 } version ? version : null
                ),
                cancellationToken
            );
    }

    /// <summary>Scans the open claims only if a worker's release is unknown.</summary>
    private static async Task<IReadOnlyList<(string AgentType, string Instance)>> ClaimantsAsync(
        IQueries queries,
        IReadOnlyList<StoredAnnouncement> announcements,
        CancellationToken cancellationToken
    )
    {
        var types = announcements.Where(one => one is { IsVersioned: true, LibraryVersion: null }).Select(one => one.AgentType).ToList();
        return types.Count == 0
            ? []
            : await queries.QueryAsync(
                $"SELECT agent_type, owner FROM coordination.coord_v1_agent_work WHERE owner IS NOT NULL AND agent_type {types:in}",
                row => (row.Text("agent_type"), Agents.InstanceOf(row.Text("owner"))),
                cancellationToken
            );
    }

    private static async Task<IReadOnlyList<T>> OrNoneAsync<T>(Task<IReadOnlyList<T>> query)
    {
        try
        {
            return await query;
        }
        catch (PostgresException error) when (error.SqlState == PostgresErrorCodes.UndefinedTable)
        {
            return [];
        }
    }
}
