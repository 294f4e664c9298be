using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>A team's broker user, with its permissions in one virtual host as RabbitMQ stores them: regular expressions for names.</summary>
internal sealed record TeamUser(string Login, string Configure, string Write, string Read)
{
    /// <summary>The agent types whose queues these permissions name.</summary>
    public IReadOnlyList<string> Types => [.. Read.Trim('^', '(', ')', '$').Split('|').Select(Wire.AgentTypeOf).OfType<string>()];

    /// <summary>Whether a team command could have written these permissions.</summary>
    public bool IsOfATeam => this == With(Types);

    /// <summary>Returns these permissions for other agent types. Those for the team's event queue stay.</summary>
    public TeamUser With(IEnumerable<string> agentTypes)
    {
        var team = new Team { Name = Team.NameOf(Login), Agents = [.. agentTypes] };
        return Of(Read.Trim('^', '(', ')', '$').Split('|').Contains(team.EventQueue) ? team with { Subscribes = ["any"] } : team);
    }

    public static TeamUser Of(Team team)
    {
        var rights = QueueRights.Of(team);
        return new TeamUser(
            team.Login,
            Names(rights.Where(right => right.MayConfigure)),
            Names(rights.Where(right => right.MayWrite)),
            Names(rights.Where(right => right.MayRead))
        );
    }

    // Names contain only a-z, 0-9, _ and -, which need no escaping.
    private static string Names(IEnumerable<QueueRight> rights) =>
        string.Join('|', rights.Select(right => right.Name)) is { Length: > 0 } names ? $"^({names})$" : "^$";
}
