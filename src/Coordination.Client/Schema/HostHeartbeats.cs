using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>A host, the time of its last heartbeat, and its release. Hosts of 0.4 state none.</summary>
internal sealed record HostHeartbeat(string Name, DateTimeOffset At, string? LibraryVersion = null);

/// <summary>Reads the leases that <c>coordination host</c> renews. A lease's name is the prefix, the host's name and its release.</summary>
internal static class HostHeartbeats
{
    public const string Prefix = "host ";
    public const string AnyHost = Prefix + "%";
    public static readonly TimeSpan Lease = TimeSpan.FromMinutes(1);

    public static Sql Newest(Sql condition) =>
        $"SELECT name, owner, until_at FROM coordination.monitor_turn WHERE name LIKE {AnyHost} {condition} ORDER BY until_at DESC LIMIT 200";

    public static HostHeartbeat Read(Row row) =>
        new(
            row.Text("owner"),
            row.Time("until_at") - Lease,
            row.Text("name") == Prefix + row.Text("owner") ? null : row.Text("name").Split(' ')[^1]
        );

    /// <summary>Returns the name of a running host of an earlier release than the given one, or null.</summary>
    public static async Task<string?> FindBeforeAsync(IUnitOfWorkFactory units, Version release, CancellationToken cancellationToken) =>
        (await units.QueryAsync(Newest($"AND until_at >= {Sql.Now}"), Read, cancellationToken))
            .FirstOrDefault(host => !Version.TryParse(host.LibraryVersion, out var version) || version < release)
            ?.Name;
}
