using Coordination.Host.CommandLine;

namespace Coordination.Host.Tests.Budgets;

[Trait("needs", "servers"), Collection(SharedTeamInstallation.Name)]
public sealed class When_a_team_has_a_budget(TeamInstallation installation)
{
    [Fact]
    public async Task Only_the_operator_can_change_it()
    {
        var (team, login) = (installation.NameOf("red"), installation.Logins["red"].Database);
        var set = await Typed.RunAsync("budgets", "set", "team", team, "--usd", "200", "--per", "day", "--database", installation.Owner);

        var raised = await Typed.RunAsync("budgets", "raise", $"team:{team}/day", "--usd", "1", "--database", login);

        set.Error.ShouldContain("The price list is empty.");
        raised.ExitCode.ShouldBe(ExitCode.Failed);
        raised.Error.ShouldContain("Use the host's database settings");
        (await Typed.RunAsync("budgets", "remove", $"team:{team}/day", "--database", installation.Owner)).ExitCode.ShouldBe(ExitCode.Ok);
    }

    [Theory]
    [InlineData("--wait")]
    [InlineData("--json")]
    public async Task It_can_submit_a_run_with_a_budget(string option)
    {
        var typed = await Typed.RunAsync(
            [],
            ["submit", "-", "--budget", "5", option, "--database", installation.Logins["shop"].Database],
            """{ "name": "parcel", "steps": [{ "id": "one", "agentType": "red-work", "input": { "cents": 1 } }] }"""
        );

        typed.ExitCode.ShouldBe(ExitCode.Ok, typed.All);
    }
}
