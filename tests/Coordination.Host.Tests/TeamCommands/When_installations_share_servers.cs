using Coordination.Host.CommandLine;
using Npgsql;

namespace Coordination.Host.Tests.TeamCommands;

[Trait("needs", "servers"), Trait("kind", "security"), Trait("req", "REG-09"), Trait("depends", "server-version")]
[Collection(WithTwoInstallations.Name)]
public sealed class When_installations_share_servers(TwoInstallations servers)
{
    private readonly string team = TwoInstallations.NewName();

    private Installation Production => servers.Production;

    // The superuser could change any role, so only the command protects production.
    private Installation Staging => servers.Staging with { Owner = servers.Staging.Superuser };

    [Fact]
    public async Task A_team_name_of_the_other_installation_is_refused_and_its_login_keeps_working()
    {
        var login = await Production.AddAsync(team);

        (await Staging.TeamsAsync("add", team)).ShouldExitWith(ExitCode.Failed).Error.ShouldContain(Production.Database);
        (await Staging.WithoutManagementAsync("add", team)).ShouldExitWith(ExitCode.Failed);
        var printed = await Staging.WithoutManagementAsync("add", team, "--print");
        (await Should.ThrowAsync<PostgresException>(() => Staging.ExecutePrintedAsync(printed))).MessageText.ShouldContain(
            "already exists"
        );

        await login.ShouldWorkAsync();
        await (login with { At = Staging }).ShouldBeRefusedAsync();
        (await Staging.HasTeamAsync(team)).ShouldBeFalse();
    }

    [Fact]
    public async Task A_broker_user_of_another_virtual_host_is_refused_before_the_database_changes()
    {
        await servers.PutAsync($"api/users/team-{team}", new { password = "theirs", tags = "" });
        await PermitAsync(Production);

        (await Staging.TeamsAsync("add", team)).ShouldExitWith(ExitCode.Failed).Error.ShouldContain(Production.VirtualHost);

        await new TeamLogin(Production, $"team-{team}", "theirs", "").UseBrokerAsync();
        (await Staging.HasTeamAsync(team)).ShouldBeFalse();
    }

    [Fact]
    public async Task Removing_a_team_in_the_wrong_virtual_host_is_refused()
    {
        var login = await Production.AddAsync(team);

        var removed = await (Production with { Broker = Staging.Broker }).TeamsAsync("remove", team);
        var unnamed = await Typed.RunAsync(
            "teams",
            "remove",
            team,
            "--anyway",
            "--database",
            Production.Owner,
            "--management",
            $"{Production.Management}"
        );

        removed.ShouldExitWith(ExitCode.Usage).Error.ShouldContain(Production.VirtualHost);
        unnamed.ShouldExitWith(ExitCode.Usage).Error.ShouldContain("--broker");
        await login.ShouldWorkAsync();
    }

    [Fact]
    public async Task A_role_that_an_administrator_created_for_something_else_is_refused()
    {
        await Staging.ExecuteAsync($"CREATE ROLE \"team-{team}\" LOGIN PASSWORD 'theirs'");

        (await Staging.TeamsAsync("add", team)).ShouldExitWith(ExitCode.Failed);

        await (await new TeamLogin(Staging, $"team-{team}", "", "theirs").OpenAsync()).DisposeAsync();
        (await servers.HasUserAsync(team)).ShouldBeFalse();
    }

    [Fact]
    public async Task A_login_that_both_already_use_keeps_its_passwords()
    {
        var login = await ShareAsync();
        var folder = Directory.CreateTempSubdirectory("coordination-passwords-");
        await File.WriteAllTextAsync(Path.Combine(folder.FullName, "broker"), "other");
        await File.WriteAllTextAsync(Path.Combine(folder.FullName, "database"), "other");

        var rotated = await Staging.TeamsAsync("rotate", team);
        var changed = await Staging.TeamsAsync("add", team, "--passwords", folder.FullName);
        folder.Delete(recursive: true);

        rotated.ShouldExitWith(ExitCode.Failed);
        changed.ShouldSucceed().Error.ShouldContain(Production.Database);
        changed.Error.ShouldContain(Production.VirtualHost);
        await login.ShouldWorkAsync();
        await (login with { At = Staging }).ShouldWorkAsync();
    }

    [Fact]
    public async Task Removing_a_login_that_both_already_use_withdraws_only_this_installation_s_rights()
    {
        var login = await ShareAsync();
        var inStaging = login with { At = Staging };
        await using var productionSession = await login.OpenAsync();
        await using var productionConnection = await login.ConnectAsync();
        await using var stagingSession = await inStaging.OpenAsync();
        await using var stagingConnection = await inStaging.ConnectAsync();

        var removed = (await Staging.TeamsAsync("remove", team)).ShouldSucceed();

        removed.Error.ShouldContain(Production.Database);
        removed.Error.ShouldContain(Production.VirtualHost);
        await stagingSession.ShouldBeClosedAsync();
        await stagingConnection.ShouldBeClosedAsync();
        await inStaging.ShouldBeRefusedAsync();
        await productionSession.ExecuteAsync("SELECT 1");
        productionConnection.IsOpen.ShouldBeTrue();
        await login.ShouldWorkAsync();
        (await Production.TeamsAsync("remove", team)).ShouldSucceed();
        (await servers.HasUserAsync(team)).ShouldBeFalse();
        (await Production.ExecuteAsync($"SELECT count(*) FROM pg_roles WHERE rolname = '{login.Name}'")).ShouldBe(0L);
    }

    [Fact]
    public async Task A_team_that_a_restored_backup_lacks_can_be_added_again()
    {
        var login = await Production.AddAsync(team);
        await Production.ExecuteAsync($"DELETE FROM coordination.team WHERE name = '{team}'; DROP OWNED BY \"{login.Name}\"");

        await (await Production.AddAsync(team)).ShouldWorkAsync();
    }

    [Fact]
    public async Task A_restored_team_gets_new_passwords_where_its_role_is_missing()
    {
        var login = await Production.AddAsync(team);
        await Production.ExecuteAsync($"DROP OWNED BY \"{login.Name}\"; DROP ROLE \"{login.Name}\"");

        await (await Production.AddAsync(team)).ShouldWorkAsync();
    }

    /// <summary>Leaves what an earlier release left when both installations added the same team.</summary>
    private async Task<TeamLogin> ShareAsync()
    {
        var login = await Production.AddAsync(team);
        await Staging.ExecuteAsync(
            $"""
            INSERT INTO coordination.team (name, tenant, agents, voters, for_people, changed_at) VALUES ('{team}', 'default', '', '', FALSE, now());
            GRANT CONNECT ON DATABASE {Staging.Database} TO "{login.Name}";
            GRANT USAGE ON SCHEMA coordination TO "{login.Name}";
            GRANT SELECT ON coordination.own_run TO "{login.Name}"
            """
        );
        await PermitAsync(Staging);
        return login;
    }

    private Task PermitAsync(Installation installation) =>
        servers.PutAsync(
            $"api/permissions/{installation.VirtualHost}/team-{team}",
            new
            {
                configure = "^$",
                write = "^coordination-runs$",
                read = "^$",
            }
        );
}
