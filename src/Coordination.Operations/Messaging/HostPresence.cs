using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>
/// The evidence that hosts are running. <c>coordination host</c> renews a lease. Earlier releases and applications that host runs themselves have
/// none, and are recognized by their work.
/// </summary>
/// <param name="Now">The database's time.</param>
/// <param name="Hosts">The hosts with a lease, current or expired.</param>
/// <param name="WorkedAt">When any host last accepted a run or stored a worker's announcement.</param>
/// <param name="IsHere">This process is a host.</param>
internal sealed record HostPresence(DateTimeOffset Now, IReadOnlyList<HostHeartbeat> Hosts, DateTimeOffset? WorkedAt, bool IsHere)
{
    public static readonly TimeSpan Lease = HostHeartbeats.Lease;

    public int Live => Hosts.Count(host => IsRecent(host.At));

    /// <summary>The last heartbeat, if all hosts have stopped. Work after the last lease proves a host without one, whose silence proves nothing.</summary>
    public DateTimeOffset? DownSince =>
        !IsHere && Live == 0 && !IsRecent(WorkedAt) && Hosts.MaxBy(host => host.At) is { } last && !(WorkedAt > last.At + Lease)
            ? last.At
            : null;

    public static async Task<HostPresence> ReadAsync(IQueries queries, bool isHere, CancellationToken cancellationToken)
    {
        var times = await queries.QueryAsync(
            $"""
            SELECT {Sql.Now} AS read_at, (SELECT max(last_seen_at) FROM coordination.coord_v1_agents) AS announced_at,
              (SELECT max(accepted_at) FROM coordination.run) AS accepted_at
            """,
            row => (Now: row.Time("read_at"), Work: new[] { row.TimeOrNull("announced_at"), row.TimeOrNull("accepted_at") }),
            cancellationToken
        );
        return new HostPresence(times[0].Now, await HeartbeatsAsync(queries, cancellationToken), times[0].Work.Max(), isHere);
    }

    public static Task<IReadOnlyList<HostHeartbeat>> HeartbeatsAsync(IQueries queries, CancellationToken cancellationToken) =>
        queries.QueryAsync(HostHeartbeats.Newest(Sql.Empty), HostHeartbeats.Read, cancellationToken);

    /// <summary>
    /// Renews a host's lease, whose name ends with the release. Deletes those that expired an hour ago, and that of a predecessor with the same
    /// host name.
    /// </summary>
    public static async Task RenewAsync(IUnitOfWorkFactory units, string host, CancellationToken cancellationToken)
    {
        var (name, old) = ($"{HostHeartbeats.Prefix}{host} {ThisProcess.LibraryVersion}", TimeSpan.FromHours(-1));
        await units.ExecuteAsync(
            $"""
            INSERT INTO coordination.monitor_turn (name, owner, until_at) VALUES ({name}, {host}, {Lease:fromNow})
            ON CONFLICT (name) DO UPDATE SET until_at = excluded.until_at
            """,
            cancellationToken
        );
        await units.ExecuteAsync(
            $"""
            DELETE FROM coordination.monitor_turn
            WHERE name LIKE {HostHeartbeats.AnyHost} AND (until_at < {old:fromNow} OR (owner = {host} AND name <> {name}))
            """,
            cancellationToken
        );
    }

    public IEnumerable<HostFlow> Rows()
    {
        if (DownSince is not null)
            yield return new HostFlow("all hosts", "down", "No host is running. Read the last host's log, and run: coordination host");
        else if (Live == 0 && IsHere)
            yield return new HostFlow("this process", "running", null);
        else if (Live == 0)
            yield return new HostFlow(
                "hosts without a heartbeat",
                IsRecent(WorkedAt) ? "running" : "unknown",
                WorkedAt is { } at ? $"A host last worked {StuckRun.Ago(Now - at)} ago." : "No host has done any work yet."
            );
        foreach (var host in Hosts.OrderByDescending(host => IsRecent(host.At)).ThenBy(host => host.Name, StringComparer.Ordinal))
        {
            var silence = StuckRun.Ago(Now - host.At);
            yield return new HostFlow(host.Name, IsRecent(host.At) ? "running" : "stopped", $"Its last heartbeat was {silence} ago.");
        }
    }

    private bool IsRecent(DateTimeOffset? time) => Now - time <= Lease;
}
