namespace Coordination.Operations;

/// <summary>A worker's last announcement of an agent type.</summary>
/// <param name="AgentType">The announced type.</param>
/// <param name="Instance">The worker's process.</param>
/// <param name="At">When a host stored the announcement.</param>
/// <param name="IntervalMs">The announced interval.</param>
/// <param name="IsVersioned">The host was of 0.5 or later.</param>
/// <param name="LibraryVersion">The oldest release that sends such an announcement; null for 0.1 and for workers without the library.</param>
internal sealed record StoredAnnouncement(
    string AgentType,
    string Instance,
    DateTimeOffset At,
    long? IntervalMs,
    bool IsVersioned,
    string? LibraryVersion
);

/// <summary>
/// Finds outdated processes. From 0.5, workers and heartbeats state their release. Earlier ones are recognized by this evidence:
/// <list type="bullet">
/// <item>Workers of 0.2 to 0.4: the members of their announcements, which are the same in 0.3 and 0.4.</item>
/// <item>A worker of 0.1 announces itself like one in another language, but only the library takes claims.</item>
/// <item><c>coordination host</c> of 0.4: a heartbeat without a version.</item>
/// <item>Any other host up to 0.4: it stores announcements without a version.</item>
/// </list>
/// Pure.
/// </summary>
internal static class OutdatedRules
{
    private static readonly Version First = new(0, 1);
    private static readonly Version LastUnversioned = new(0, 4);
    private static readonly Version Current = Version.Parse(ThisProcess.LibraryVersion);

    /// <summary>Lists the hosts, then the workers. <paramref name="claimants"/> are the agent types and instances of open claims.</summary>
    public static IReadOnlyList<OutdatedProcess> Of(
        IReadOnlyList<StoredAnnouncement> announcements,
        IReadOnlyList<HostHeartbeat> heartbeats,
        IReadOnlySet<(string AgentType, string Instance)> claimants,
        DateTimeOffset now
    ) => [.. Hosts(announcements, heartbeats, now), .. Workers(announcements, claimants, now)];

    private static IEnumerable<OutdatedProcess> Hosts(
        IReadOnlyList<StoredAnnouncement> announcements,
        IReadOnlyList<HostHeartbeat> heartbeats,
        DateTimeOffset now
    )
    {
        foreach (
            var host in heartbeats.Where(host => now - host.At <= HostPresence.Lease).OrderBy(host => host.Name, StringComparer.Ordinal)
        )
        {
            if ((host.LibraryVersion is null ? LastUnversioned : Earlier(host.LibraryVersion)) is { } release)
                yield return Process(ReleaseGaps.Host, host.Name, release, release, host.At);
        }

        // A host of 0.4 with a heartbeat explains all announcements up to the end of its lease.
        var storedAt = announcements.Where(one => !one.IsVersioned).Max(one => (DateTimeOffset?)one.At);
        if (
            storedAt is { } at
            && now - at <= HostPresence.Lease
            && !heartbeats.Any(host => host.LibraryVersion is null && at <= host.At + HostPresence.Lease)
        )
            yield return Process(ReleaseGaps.Host, name: null, First, LastUnversioned, at);
    }

    private static IEnumerable<OutdatedProcess> Workers(
        IReadOnlyList<StoredAnnouncement> announcements,
        IReadOnlySet<(string AgentType, string Instance)> claimants,
        DateTimeOffset now
    )
    {
        var alive = announcements.Where(one => one.IsVersioned && Heartbeats.IsAlive(now - one.At, one.IntervalMs));
        foreach (
            var worker in alive.GroupBy(one => (one.Instance, one.LibraryVersion)).OrderBy(one => one.Key.Instance, StringComparer.Ordinal)
        )
        {
            var (instance, version) = worker.Key;
            var oldest =
                version is not null ? Earlier(version)
                : worker.Any(one => claimants.Contains((one.AgentType, instance))) ? First
                : null;
            if (oldest is null)
                continue;
            var newest = oldest == new Version(0, 3) ? LastUnversioned : oldest;
            yield return Process(ReleaseGaps.Worker, instance, oldest, newest, worker.Max(one => one.At)) with
            {
                AgentTypes = [.. worker.Select(one => one.AgentType).Order(StringComparer.Ordinal)],
            };
        }
    }

    /// <summary>Parses a version, which may be any text from a team. Returns null unless it is before this release.</summary>
    private static Version? Earlier(string text) =>
        Version.TryParse(text, out var version) && version < Current ? new Version(version.Major, version.Minor) : null;

    private static OutdatedProcess Process(string role, string? name, Version oldest, Version newest, DateTimeOffset seenAt)
    {
        var release =
            oldest == newest ? $"{newest}"
            : oldest == First ? $"{newest} or earlier"
            : $"{oldest} or {newest}";
        var certain = ReleaseGaps.Of(role, newest);
        return new(role, name, release, [], certain, [.. ReleaseGaps.Of(role, oldest).Except(certain, StringComparer.Ordinal)], seenAt);
    }
}
