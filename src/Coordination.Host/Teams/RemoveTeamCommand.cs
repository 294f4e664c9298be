using System.CommandLine;
using Coordination.Host.CommandLine;
using Coordination.Host.Serving;

namespace Coordination.Host.Teams;

/// <summary><c>teams remove</c>: closes a team's connections and removes its rights.</summary>
internal static class RemoveTeamCommand
{
    public static Command Build(Terminal terminal)
    {
        var name = TeamArgument.Name();
        var anyway = new Option<bool>("--anyway")
        {
            Description = "Remove the team even if its agents have unfinished steps. The steps wait for the next owner.",
        };
        var command = new Command("remove", "Close a team's connections and remove its broker user and database role.")
        {
            name,
            anyway,
            TeamBroker.Management,
            TeamBroker.ManagementPasswordFile,
        }.WithExamples("coordination teams remove payments --management http://admin:secret@localhost:15672");
        Invocation.Attach(
            command,
            terminal,
            (invocation, token) => RunAsync(invocation, invocation.Arguments.GetValue(name)!, invocation.Arguments.GetValue(anyway), token)
        );
        return command;
    }

    private static async Task<int> RunAsync(Invocation invocation, string name, bool anyway, CancellationToken cancellationToken)
    {
        var target = TeamTarget.Of(invocation);
        await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
        var team = await TeamChecks.FindAsync(admin, name, cancellationToken);
        var entry = new AuditEntry(AdminClient.User, AuditKind.TeamRemove, team.Name, null, "done");
        return await admin.AuditTrail.ChangeInStepsAsync(
            entry,
            steps => RemoveAsync(invocation, admin, target, team, anyway, steps, cancellationToken),
            cancellationToken
        );
    }

    private static async Task<int> RemoveAsync(
        Invocation invocation,
        AdminClient admin,
        TeamTarget target,
        Team team,
        bool anyway,
        AuditedSteps steps,
        CancellationToken cancellationToken
    )
    {
        using var broker = await TeamBroker.OpenAsync(invocation, target, team.Login, cancellationToken);
        var role = await admin.Teams.RoleAsync(team.Login, cancellationToken);
        var dropsRole = role is { Exists: true, IsShared: false };
        TeamChecks.RequireOwner(role);
        TeamChecks.RequireEndingSessions(role);
        if (dropsRole)
            TeamChecks.RequireRoleAdministration(role);
        await broker.CheckRemovalAsync(team, anyway, cancellationToken);
        if (!anyway && await admin.Teams.OpenWorkAsync(team.Login, team.Types, cancellationToken) is > 0 and var unfinished)
        {
            throw new CommandFailure(
                ExitCode.Failed,
                $"The agents of team '{team.Name}' still have work. Unfinished steps: {unfinished}. "
                    + "They would wait for the next owner. Use --anyway to remove the team regardless."
            );
        }

        await steps.StartAsync();
        // The sessions end first, which releases their locks. The team's row goes last, so that the command can be repeated after a failure.
        if (dropsRole)
            await admin.Teams.RunAsync(TeamRole.DisableLogin(team.Login), cancellationToken);
        await admin.Teams.EndSessionsAsync(team.Login, everywhere: dropsRole, cancellationToken);
        var open = await admin.Teams.OpenWorkAsync(team.Login, team.Types, cancellationToken);
        await broker.RemoveAsync(team, cancellationToken);
        await admin.Teams.ApplyAsync(TeamRole.Remove(team, target.Database, role), cancellationToken);
        steps.Detail = $"{open} steps open";

        Report(invocation.Output, team, open, await admin.Teams.RoleAsync(team.Login, cancellationToken), broker);
        return ExitCode.Ok;
    }

    private static void Report(Output output, Team team, long open, RoleState role, TeamBroker broker)
    {
        foreach (var sharing in TeamOutput.Sharing(role, broker))
            output.Note($"{sharing}, so it remains. It lost only this installation's rights.");
        if (role is { Exists: true, IsShared: false })
        {
            output.Note(
                $"The role {team.Login} can no longer log in, but remains because it owns objects or has other privileges. "
                    + $"To delete these and the role, run DROP OWNED BY \"{team.Login}\" in each database concerned, then DROP ROLE \"{team.Login}\"."
            );
        }
        output.Show(
            new
            {
                removed = team.Name,
                open,
                broker = broker.Commands,
            },
            _ =>
            {
                output.Line($"Removed{(broker.Commands.Count > 0 ? " from the database" : "")}: {team.Name}. Unfinished steps: {open}.");
                if (broker.Commands.Count > 0)
                    output.Lines(string.Join('\n', [TeamOutput.RunOnBroker, .. broker.Commands]));
            }
        );
    }
}
