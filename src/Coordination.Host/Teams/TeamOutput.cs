using Coordination.Host.CommandLine;

namespace Coordination.Host.Teams;

/// <summary>What the team commands print. Only settings go to standard output, so that it can be redirected to an environment file.</summary>
internal static class TeamOutput
{
    public const string RowSecurityNotice =
        "Teams use row-level security. Run pg_dump as the owner of the tables, as a role with BYPASSRLS, or with --enable-row-security: otherwise it fails.";

    public const string RunOnBroker = "The broker has not been changed. To finish, run these commands on a broker node:";

    public static int ShowLogin(Invocation invocation, TeamTarget target, string login, TeamSecrets secrets, TeamBroker broker)
    {
        var output = invocation.Output;
        output.Show(
            new
            {
                login,
                passwords = secrets.Printed,
                broker = broker.Commands,
            },
            _ =>
            {
                output.Note($"Broker user and database role: {login}");
                if (secrets.AreGenerated)
                {
                    output.Note("Settings for the team's programs. The passwords are shown only once:");
                    foreach (var setting in target.SettingsOf(login, secrets))
                        output.Line(setting);
                }
                if (broker.Commands.Count > 0)
                    output.Notes(string.Join('\n', [RunOnBroker, .. broker.Commands]));
            }
        );
        return ExitCode.Ok;
    }

    /// <summary>Says where else the login is used, if anywhere.</summary>
    public static IEnumerable<string> Sharing(RoleState role, TeamBroker broker)
    {
        if (role.IsShared)
            yield return $"The role {role.Login} also has privileges in the database {string.Join(", ", role.OtherDatabases)}";
        if (broker.OtherVirtualHosts.Count > 0)
            yield return $"The broker user {role.Login} also has permissions in the virtual host {string.Join(", ", broker.OtherVirtualHosts)}";
    }

    public static string Describe(Team team) =>
        string.Join(
            "; ",
            new[]
            {
                team.Agents.Count > 0 ? $"agents {string.Join(", ", team.Agents)}" : null,
                team.Voters.Count > 0 ? $"voters {string.Join(", ", team.Voters)}" : null,
                team.Locks.Count > 0 ? $"locks {string.Join(", ", team.Locks)}" : null,
                team.Publishes.Count > 0 ? $"publishes {string.Join(", ", team.Publishes)}" : null,
                team.Subscribes.Count > 0 ? $"subscribes to {string.Join(", ", team.Subscribes)}" : null,
                team.ForPeople ? "for people" : null,
                $"tenant {team.Tenant}",
            }.OfType<string>()
        );
}
