using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>
/// A team's broker permissions: one entry for each queue that it may use, covering the exchange of the same name. It may use no others. It can write to no topic
/// exchange, so it needs no topic permissions.
/// </summary>
internal static class QueueRights
{
    /// <summary>The hosts' endpoints. Hosts check the sender of each message there.</summary>
    public static IReadOnlyList<string> Hosts { get; } = [Wire.RunsEndpoint, Wire.BallotsEndpoint, Wire.RegistryEndpoint];

    public static IReadOnlyList<QueueRight> Of(Team team) =>
        [
            .. team.Types.Select(type => new QueueRight(Wire.AgentEndpoint(type), MayConfigure: true, MayWrite: true, MayRead: true)),
            // Without the right to its queues for faulted and skipped messages, MassTransit consumes such a message again and again.
            .. from suffix in team.Subscribes.Count == 0 ? [] : (string[])["", "_error", "_skipped"]
            select new QueueRight(team.EventQueue + suffix, MayConfigure: true, MayWrite: true, MayRead: true),
            .. Hosts.Select(host => new QueueRight(host, MayConfigure: false, MayWrite: true, MayRead: false)),
        ];

    /// <summary>Whether these rules cover an exchange or queue: it is an agent's, a subscriber's, a host's, or closed to every team.</summary>
    public static bool Knows(string name) =>
        Wire.AgentTypeOf(name) is not null
        || name.StartsWith(Team.EventQueuePrefix, StringComparison.Ordinal)
        || Hosts.Contains(name)
        || IsClosed(name);

    /// <summary>Operators decide who receives events and dead letters. The other names are the broker's own.</summary>
    private static bool IsClosed(string name) =>
        EventExchanges.All.Contains(name)
        || name.Contains(':', StringComparison.Ordinal)
        || name is "" or "dead-letters"
        || name.StartsWith("amq.", StringComparison.Ordinal);
}

/// <summary>A queue, with the exchange of the same name, and what a team may do there.</summary>
/// <param name="Name">Its name.</param>
/// <param name="MayConfigure">Declare and delete it.</param>
/// <param name="MayWrite">Publish to it.</param>
/// <param name="MayRead">Consume from it.</param>
internal sealed record QueueRight(string Name, bool MayConfigure, bool MayWrite, bool MayRead);
