using Coordination.Host.CommandLine;
using Coordination.Testing;
using RabbitMQ.Client;

namespace Coordination.Host.Tests.TeamCommands;

/// <summary>The commands run as an owner that has CREATEROLE and is no superuser.</summary>
[Trait("needs", "servers"), Trait("kind", "security"), Trait("req", "REG-09"), Trait("depends", "server-version")]
[Collection(WithTwoInstallations.Name)]
[Trait("tier", "wide")]
public sealed class When_a_team_loses_rights(TwoInstallations servers)
{
    private readonly string team = TwoInstallations.NewName();

    private Installation Staging => servers.Staging;

    private string Kept => $"{team}-kept";

    private string Moved => $"{team}-moved";

    [Theory]
    [InlineData("--agents A,B", "--agents A")]
    [InlineData("--agents A", "--tenant other")]
    [InlineData("--for-people", "--for-people false")]
    public async Task Its_connections_are_closed_and_it_can_reconnect(string before, string after)
    {
        var login = await Staging.AddAsync(team, Options(before));
        await using var session = await login.OpenAsync();
        await using var connection = await login.ConnectAsync();

        (await Staging.TeamsAsync(["add", team, .. Options(after)])).ShouldSucceed();

        await session.ShouldBeClosedAsync();
        await connection.ShouldBeClosedAsync();
        await login.ShouldWorkAsync();

        string[] Options(string text) =>
            text.Replace("A", Kept, StringComparison.Ordinal).Replace("B", Moved, StringComparison.Ordinal).Split(' ');
    }

    [Fact]
    public async Task A_team_that_only_gains_rights_keeps_its_connections()
    {
        var login = await Staging.AddAsync(team, "--agents", Kept);
        await using var session = await login.OpenAsync();
        await using var connection = await login.ConnectAsync();

        (await Staging.TeamsAsync("add", team, "--agents", $"{Kept},{Moved}")).ShouldSucceed();

        await session.ExecuteAsync("SELECT 1");
        await (await connection.CreateChannelAsync()).DisposeAsync();
    }

    [Theory]
    [InlineData("outbox")]
    [InlineData("step_claim")]
    public async Task Its_table_lock_does_not_stop_its_removal(string table)
    {
        var login = await Staging.AddAsync(team, "--agents", Kept);
        await using var session = await login.OpenAsync();
        await session.ExecuteAsync($"BEGIN; LOCK TABLE coordination.{table}");

        try
        {
            (await Staging.TeamsAsync("remove", team).WaitAsync(TwoInstallations.Deadline)).ShouldSucceed();
            await session.ShouldBeClosedAsync();
        }
        finally
        {
            await session.CloseAsync();
        }

        await login.ShouldBeRefusedAsync();
    }

    [Fact]
    public async Task An_object_that_its_role_owns_does_not_stop_its_removal()
    {
        var login = await Staging.AddAsync(team);
        await using (var session = await login.OpenAsync())
            await session.ExecuteAsync("SELECT lo_create(0)");

        (await Staging.TeamsAsync("remove", team)).ShouldSucceed().Error.ShouldContain("DROP OWNED");

        await login.ShouldBeRefusedAsync();
        (await Staging.ExecuteAsync($"SELECT rolcanlogin FROM pg_roles WHERE rolname = '{login.Name}'")).ShouldBe(false);
    }

    [Theory]
    [InlineData("add")]
    [InlineData("remove")]
    public async Task Its_routes_to_and_from_a_lost_agent_type_are_removed(string command)
    {
        await LeaveRoutesAsync();

        (await Staging.TeamsAsync(command is "add" ? ["add", team, "--agents", Kept] : ["remove", team])).ShouldSucceed();

        await ShouldHaveNoStrayRoutesAsync();
    }

    [Fact]
    public async Task Routes_that_nobody_removed_are_removed_before_the_next_owner_gets_the_type()
    {
        await LeaveRoutesAsync();
        (await Staging.WithoutManagementAsync("add", team, "--agents", Kept)).ShouldSucceed();

        await Staging.AddAsync(TwoInstallations.NewName(), "--agents", Moved);

        await ShouldHaveNoStrayRoutesAsync();
    }

    [Fact]
    public async Task The_commands_waiting_in_an_untouched_queue_stay_for_the_next_owner()
    {
        var login = await Staging.AddAsync(team, "--agents", Moved);
        await using (var connection = await login.ConnectAsync())
        {
            await using var channel = await connection.CreateChannelAsync(new CreateChannelOptions(true, true));
            await DeclareAsync(channel, $"agent-{Moved}");
            await channel.BasicPublishAsync($"agent-{Moved}", "", "{}"u8.ToArray());
        }

        (await Staging.TeamsAsync("remove", team)).ShouldSucceed();

        await using var heir = await (await Staging.AddAsync(TwoInstallations.NewName(), "--agents", Moved)).ConnectAsync();
        await using var reading = await heir.CreateChannelAsync();
        (await reading.BasicGetAsync($"agent-{Moved}", autoAck: true)).ShouldNotBeNull();
    }

    [Fact]
    public async Task An_administrator_who_cannot_remove_the_routes_changes_nothing()
    {
        var login = await LeaveRoutesAsync();
        await servers.PutAsync($"api/users/{team}", new { password = "admin", tags = "administrator" });
        var outsider = Staging with { Management = new UriBuilder(Staging.Management) { UserName = team, Password = "admin" }.Uri };

        (await outsider.TeamsAsync("remove", team)).ShouldExitWith(ExitCode.WrongCredentials).Error.ShouldContain("set_permissions");

        await login.ShouldWorkAsync();
    }

    [Fact]
    [Trait("needs", "containers")]
    public async Task The_printed_broker_commands_close_its_connections_and_remove_its_routes()
    {
        var login = await LeaveRoutesAsync();
        await using var connection = await login.ConnectAsync();

        await RunPrintedAsync(await Staging.WithoutManagementAsync("add", team, "--agents", Kept));

        await connection.ShouldBeClosedAsync();
        await ShouldHaveNoStrayRoutesAsync();

        await RunPrintedAsync(await Staging.WithoutManagementAsync("remove", team));

        (await servers.HasUserAsync(team)).ShouldBeFalse();
    }

    [Fact]
    [Trait("needs", "containers")]
    public async Task The_printed_broker_commands_leave_a_user_of_another_virtual_host_alone()
    {
        await servers.PutAsync($"api/users/team-{team}", new { password = "theirs", tags = "" });
        var theirs = $"api/permissions/{servers.Production.VirtualHost}/team-{team}";
        await servers.PutAsync(
            theirs,
            new
            {
                configure = "^$",
                write = "^$",
                read = "^$",
            }
        );

        await RunPrintedAsync(await Staging.WithoutManagementAsync("add", team), " || true");

        (await servers.GetAsync($"api/users/team-{team}/permissions")).GetArrayLength().ShouldBe(1);
        await RunPrintedAsync(await Staging.WithoutManagementAsync("remove", team), " || true");
        await new TeamLogin(servers.Production, $"team-{team}", "theirs", "").UseBrokerAsync();
    }

    [Fact]
    [Trait("needs", "containers")]
    public async Task The_printed_broker_commands_create_a_user_that_does_not_exist()
    {
        var added = await Staging.WithoutManagementAsync("add", team);

        await RunPrintedAsync(added);

        await Staging.LoginOf(added).ShouldWorkAsync();
    }

    private static async Task RunPrintedAsync(Typed typed, string suffix = "")
    {
        var rabbit = await TestServers.Rabbit(TestContext.Current.CancellationToken);
        foreach (var line in typed.ShouldSucceed().Json.GetProperty("broker").EnumerateArray())
            await rabbit.TypeAsync(line.GetString() + suffix);
    }

    private static async Task DeclareAsync(IChannel channel, string name, string? forwardsTo = null)
    {
        await channel.ExchangeDeclareAsync(name, "fanout", durable: true, arguments: Argument("alternate-exchange"));
        await channel.QueueDeclareAsync(name, durable: true, exclusive: false, autoDelete: false, Argument("x-dead-letter-exchange"));
        await channel.QueueBindAsync(name, name, "");

        Dictionary<string, object?>? Argument(string key) => forwardsTo is null ? null : new() { [key] = forwardsTo };
    }

    /// <summary>The team connects its two agent types in every way that its permissions allow. An operator adds an audit queue.</summary>
    private async Task<TeamLogin> LeaveRoutesAsync()
    {
        var login = await Staging.AddAsync(team, "--agents", $"{Kept},{Moved}");
        var (kept, moved) = ($"agent-{Kept}", $"agent-{Moved}");
        await using var connection = await login.ConnectAsync();
        await using var channel = await connection.CreateChannelAsync();
        await DeclareAsync(channel, kept);
        await DeclareAsync(channel, moved, forwardsTo: kept);
        await channel.QueueBindAsync(kept, moved, "..");
        await channel.ExchangeBindAsync(kept, moved, "");
        await channel.QueueBindAsync(moved, kept, "");

        await using var administrator = await TeamInstallation.ConnectAsync(Staging.Broker);
        await using var audit = await administrator.CreateChannelAsync();
        await audit.QueueDeclareAsync($"audit-{team}", durable: true, exclusive: false, autoDelete: false);
        await audit.QueueBindAsync($"audit-{team}", kept, "");
        return login;
    }

    private async Task ShouldHaveNoStrayRoutesAsync()
    {
        var bindings = (await servers.GetAsync($"api/bindings/{Staging.VirtualHost}"))
            .EnumerateArray()
            .Select(binding => $"{binding.GetProperty("source")} > {binding.GetProperty("destination")}")
            .Where(binding => binding.StartsWith($"agent-{team}", StringComparison.Ordinal));
        bindings.ShouldBe([$"agent-{Kept} > agent-{Kept}", $"agent-{Kept} > audit-{team}"], ignoreOrder: true);

        // The broker refuses a declaration whose arguments differ from the existing ones.
        await using var administrator = await TeamInstallation.ConnectAsync(Staging.Broker);
        await using var channel = await administrator.CreateChannelAsync();
        await DeclareAsync(channel, $"agent-{Moved}");
    }
}
