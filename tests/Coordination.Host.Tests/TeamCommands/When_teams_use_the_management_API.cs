using Coordination.Host.CommandLine;

namespace Coordination.Host.Tests.TeamCommands;

[Trait("needs", "servers"), Trait("kind", "security"), Trait("req", "REG-09"), Trait("depends", "server-version")]
[Collection(WithTwoInstallations.Name)]
public sealed class When_teams_use_the_management_API(TwoInstallations servers) : IAsyncLifetime
{
    private readonly string team = TwoInstallations.NewName();
    private ManagementProxy proxy = null!;

    private Installation Direct => servers.Production;

    private Installation Proxied => proxy.Before(Direct);

    public async ValueTask InitializeAsync() => proxy = await ManagementProxy.StartAsync(servers);

    public ValueTask DisposeAsync() => proxy.DisposeAsync();

    [Theory]
    [InlineData("/rabbit/")]
    [InlineData("/rabbit")]
    [InlineData("/rabbit/api/")]
    public async Task A_path_prefix_is_kept(string path)
    {
        var prefixed = proxy.Before(Direct, path);
        var login = await prefixed.AddAsync(team);
        await login.ShouldWorkAsync();

        (await prefixed.TeamsAsync("remove", team)).ShouldSucceed();

        (await servers.HasUserAsync(team)).ShouldBeFalse();
    }

    [Fact]
    public async Task The_administrator_s_password_can_come_from_a_file()
    {
        const string Password = "p@ss:w/rd %41";
        await servers.PutAsync($"api/users/admin-{team}", new { password = Password, tags = "administrator" });
        var file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, $"\uFEFF{Password}\r\n", TestContext.Current.CancellationToken);
        var named = Direct with { Management = new UriBuilder(Direct.Management) { UserName = $"admin-{team}", Password = "" }.Uri };

        (await named.TeamsAsync("add", team)).ShouldExitWith(ExitCode.Usage);
        (await Direct.TeamsAsync("add", team, "--management-password-file", file)).ShouldExitWith(ExitCode.Usage);
        await (await named.AddAsync(team, "--management-password-file", file)).ShouldWorkAsync();

        File.Delete(file);
    }

    [Fact]
    public async Task A_wrong_path_changes_nothing()
    {
        var login = await Direct.AddAsync(team);

        (await proxy.Before(Direct, "/").TeamsAsync("remove", team)).ShouldExitWith(ExitCode.Unreachable).Error.ShouldContain("prefix");

        await login.ShouldWorkAsync();
    }

    [Fact]
    public async Task A_user_who_is_no_administrator_changes_nothing()
    {
        await servers.PutAsync($"api/users/{team}", new { password = "watch", tags = "monitoring" });
        var watching = Direct with { Management = new UriBuilder(Direct.Management) { UserName = team, Password = "watch" }.Uri };

        (await watching.TeamsAsync("add", team)).ShouldExitWith(ExitCode.WrongCredentials).Error.ShouldContain("administrator");

        (await Direct.HasTeamAsync(team)).ShouldBeFalse();
    }

    [Fact]
    public async Task A_virtual_host_that_does_not_exist_changes_nothing()
    {
        var misspelled = Direct with { Broker = new UriBuilder(Direct.Broker) { Path = "misspelled" }.Uri };

        (await misspelled.TeamsAsync("add", team)).ShouldExitWith(ExitCode.Unreachable);

        (await servers.HasUserAsync(team)).ShouldBeFalse();
        (await Direct.HasTeamAsync(team)).ShouldBeFalse();
    }

    [Theory]
    [InlineData("PUT api/users", 500)]
    [InlineData("PUT api/permissions", 500)]
    [InlineData("PUT api/permissions", 204)]
    public async Task An_add_that_the_broker_did_not_apply_fails_and_succeeds_when_repeated(string request, int status)
    {
        proxy.Intercept = (request, status);
        (await Proxied.TeamsAsync("add", team)).ShouldExitWith(ExitCode.Unreachable);

        await (await Direct.AddAsync(team)).ShouldWorkAsync();
    }

    [Fact]
    public async Task A_removal_that_the_broker_did_not_apply_fails_and_succeeds_when_repeated()
    {
        await Direct.AddAsync(team);
        proxy.Intercept = ("DELETE api/users", 204);
        (await Proxied.TeamsAsync("remove", team)).ShouldExitWith(ExitCode.Unreachable);

        (await Direct.TeamsAsync("remove", team)).ShouldSucceed();

        (await servers.HasUserAsync(team)).ShouldBeFalse();
    }

    [Fact]
    public async Task A_certificate_user_gets_no_password_from_a_broker_that_hides_password_hashes()
    {
        (await Direct.TeamsAsync("add", team, "--certificate")).ShouldSucceed();
        proxy.Rewrite = body => body.Replace("\"password_hash\":\"\"", "\"has_password\":false", StringComparison.Ordinal);
        var rotated = (await Proxied.TeamsAsync("rotate", team)).ShouldSucceed();

        rotated.Json.GetProperty("passwords").TryGetProperty("broker", out _).ShouldBeFalse();
    }
}
