using Coordination.Monitor.Browser.Tests.Driving;
using Coordination.Monitor.Browser.Tests.Hosts;
using Microsoft.Playwright;

namespace Coordination.Monitor.Browser.Tests.Showing;

[Trait("tier", "wide")]
public sealed class When_voters_err_together(Chromium chromium)
{
    private const int Ballots = 48;

    [Fact]
    public async Task The_monitor_shows_their_correlation_and_that_the_quorum_is_worse_than_its_best_member()
    {
        await using var host = await MonitorHost.StartAsync();
        await Task.WhenAll(Enumerable.Range(0, Ballots).Select(number => JudgeAsync(host, number)));
        await host.UntilAsync(
            "independence",
            report =>
                report
                    .GetProperty("policies")
                    .EnumerateArray()
                    .Sum(policy => policy.GetProperty("voters").EnumerateArray().Sum(voter => voter.GetProperty("votes").GetInt32()))
                == 3 * Ballots
        );
        await using var tab = await Tab.OpenAsync(chromium, host);
        var page = tab.Page;

        await tab.GoAsync("/consensus");
        await page.GetByRole(AriaRole.Link, new() { Name = "Voter independence" }).ClickAsync();

        await Assertions.Expect(page.GetByTestId("policy")).ToContainTextAsync($"merge.1 tenant default, {Ballots} reported ballots");
        await Assertions
            .Expect(page.GetByTestId("correlations").GetByRole(AriaRole.Row).Nth(1))
            .ToContainTextAsync("50.0 % (36.4 to 63.6)–1.00");
        await Assertions.Expect(page.GetByTestId("effective-voters")).ToContainTextAsync("1.8 (");
        await Assertions.Expect(page.GetByTestId("quorum")).ToContainTextAsync("No, it is worse");
        await Assertions.Expect(page.GetByText("Live", new() { Exact = true })).ToBeVisibleAsync();
        await page.SetViewportSizeAsync(1440, 570);
        await Axe.ShouldPassAsync(page, "the independence of voters");
        await Shots.TakeAsync(page, "independence");
        await tab.ShouldBeSoundAsync("the independence of voters");
    }

    [Fact]
    public async Task A_ballot_is_marked_if_one_model_has_answered_for_several_families()
    {
        await using var host = await MonitorHost.StartAsync();
        var ballot = await host.BallotAsync("Merge it?", new { model = "large-1" }, "decided");
        await using var tab = await Tab.OpenAsync(chromium, host);

        await tab.GoAsync($"/consensus/{ballot}");

        await Assertions.Expect(tab.Page.GetByTestId("shared-model")).ToContainTextAsync("the model large-1 has answered for all of them");
        await Shots.TakeAsync(tab.Page, "shared-model");
    }

    /// <summary>Two voters are wrong in the same half of the ballots. The third is wrong in a sixth, independently of them.</summary>
    private static async Task JudgeAsync(MonitorHost host, int number)
    {
        var twins = number % 2 == 0 ? "yes" : "no";
        var says = new
        {
            careful = twins,
            quick = twins,
            security = number / 2 % 6 == 0 ? "no" : "yes",
        };
        var ballot = await host.BallotAsync($"Merge patch #{number}?", says, "decided", request => request with { Flags = [] });
        await host.Ballots.ReportOutcomeAsync(ballot, "yes", "ada");
    }
}
