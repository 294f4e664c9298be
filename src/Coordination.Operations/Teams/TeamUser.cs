using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>A team's broker user, with its permissions in one virtual host as RabbitMQ stores them: regular expressions for names.</summary>
internal sealed record TeamUser(string Login, string Configure, string Write, string Read)
{
    /// <summary>The agent types whose queues these permissions name.</summary>
    public IReadOnlyList<string> Types => [.. Read.Trim('^', '(', ')', '$').Split('|').Select(Wire.AgentTypeOf).OfType<string>()];

    /// <summary>Whether a team command could have written these permissions.</summary>
    public bool IsOfATeam => this == Of(Login, Types);

    public static TeamUser Of(Team team) => Of(team.Login, team.Types);

    public static TeamUser Of(string login, IEnumerable<string> agentTypes)
    {
        var rights = QueueRights.Of(new Team { Name = "", Agents = [.. agentTypes] });
        return new TeamUser(
            login,
            Names(rights.Where(right => right.MayConfigure)),
            Names(rights.Where(right => right.MayWrite)),
            Names(rights.Where(right => right.MayRead))
        );
    }

    // Names contain only a-z, 0-9 and -, which need no escaping.
    private static string Names(IEnumerable<QueueRight> rights) =>
        string.Join('|', rights.Select(right => right.Name)) is { Length: > 0 } names ? $"^({names})$" : "^$";
}
