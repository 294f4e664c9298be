using Coordination.Host.CommandLine;

namespace Coordination.Host.Tests.Backends;

[Trait("needs", "servers"), Collection(SharedTeamInstallation.Name)]
public sealed class When_teams_share_a_backend(TeamInstallation installation)
{
    [Fact, Trait("req", "UPS-12")]
    public async Task Weights_are_set_and_cleared_one_by_one_and_only_for_existing_teams()
    {
        var (red, blue) = (installation.NameOf("red"), installation.NameOf("blue"));

        (await SetAsync($"--weight {red}=3")).Error.ShouldContain("The weights have no effect");
        var unknown = await SetAsync($"--concurrency 9 --weight {red}x=2");

        unknown.ExitCode.ShouldBe(ExitCode.NotFound);
        unknown.Error.ShouldContain($"There is no team '{red}x' (did you mean '{red}'?)");
        (await SetAsync($"--weight {blue}=2")).Out.ShouldContain($"': weight {blue}=2, weight {red}=3.");
        (await SetAsync($"--weight {red}=none --weight removed=none")).Out.ShouldContain($"': weight {blue}=2.");
        (await SetAsync("--weight none")).Out.ShouldContain("': no limits.");

        Task<Typed> SetAsync(string options) =>
            Typed.RunAsync([.. $"backends set shared {options}".Split(' '), "--database", installation.Owner]);
    }

    [Theory]
    [InlineData("list")]
    [InlineData("show a")]
    [InlineData("set a --concurrency 1")]
    [InlineData("reset a")]
    [InlineData("remove a")]
    public async Task A_team_is_told_to_use_the_login_of_the_host(string line)
    {
        var typed = await Typed.RunAsync(["backends", .. line.Split(' '), "--database", installation.Logins["red"].Database]);

        typed.ExitCode.ShouldBe(ExitCode.Failed);
        typed.Error.ShouldContain("Use the host's database settings");
    }
}
