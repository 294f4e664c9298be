using System.CommandLine;
using Coordination.Host.CommandLine;
using Coordination.Host.Serving;

namespace Coordination.Host.Teams;

/// <summary><c>teams rotate</c>: replaces a team's passwords.</summary>
internal static class RotateTeamCommand
{
    public static Command Build(Terminal terminal)
    {
        var name = TeamArgument.Name();
        var command = new Command("rotate", "Replace a team's passwords. Open connections stay open; new ones need the new passwords.")
        {
            name,
            TeamSecrets.Certificate,
            TeamSecrets.Passwords,
            TeamSecrets.PlainPassword,
            TeamBroker.Management,
            TeamBroker.ManagementPasswordFile,
        }.WithExamples("coordination teams rotate payments --management http://admin:secret@localhost:15672");
        Invocation.Attach(command, terminal, (invocation, token) => RunAsync(invocation, invocation.Arguments.GetValue(name)!, token));
        return command;
    }

    private static async Task<int> RunAsync(Invocation invocation, string name, CancellationToken cancellationToken)
    {
        var target = TeamTarget.Of(invocation);
        TeamSecrets.RequireTlsForPlainPassword(invocation, target);
        await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
        var team = await TeamChecks.FindAsync(admin, name, cancellationToken);
        var entry = new AuditEntry(AdminClient.User, AuditKind.TeamRotate, team.Name, null, "done", Detail: "new passwords");
        return await admin.AuditTrail.ChangeInStepsAsync(
            entry,
            steps => RotateAsync(invocation, admin, target, team, steps, cancellationToken),
            cancellationToken
        );
    }

    private static async Task<int> RotateAsync(
        Invocation invocation,
        AdminClient admin,
        TeamTarget target,
        Team team,
        AuditedSteps steps,
        CancellationToken cancellationToken
    )
    {
        var unchanged = new TeamChange(team, team);
        using var broker = await TeamBroker.OpenAsync(invocation, target, team.Login, cancellationToken);
        var role = await admin.Teams.RoleAsync(team.Login, cancellationToken);
        await broker.CheckAsync(unchanged, cancellationToken);
        if (TeamOutput.Sharing(role, broker).ToList() is { Count: > 0 } sharing)
        {
            throw TeamChecks.Refusal(
                $"{string.Join(". ", sharing)}. New passwords would lock the other installation out. "
                    + "In one of the installations, remove the team and add it under another name."
            );
        }
        if (!role.Exists)
            throw TeamChecks.Refusal(
                $"The role {team.Login} does not exist. `{PrintedCommand.Of("teams add", team.Name)}` creates it again."
            );
        TeamChecks.RequireRoleAdministration(role);
        var secrets = TeamSecrets.FromFiles(invocation) ?? TeamSecrets.Generate(invocation);
        if (broker.UsesCertificate)
            secrets = secrets with { Broker = new BrokerCredential(Password: null) };

        await steps.StartAsync();
        await broker.WithdrawAsync(unchanged, cancellationToken);
        // If either server refuses its new password, both keep their old ones.
        await TeamChecks.ExplainAsync(
            admin.Teams.RunAsync(
                TeamRole.SetPassword(team.Login, secrets.ForRole(invocation)!),
                () => broker.GrantAsync(unchanged, secrets.Broker, cancellationToken),
                cancellationToken
            )
        );
        return TeamOutput.ShowLogin(invocation, target, team.Login, secrets, broker);
    }
}
