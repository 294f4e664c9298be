using System.Text.RegularExpressions;
using Coordination.Monitor.Browser.Tests.Driving;
using Coordination.Monitor.Browser.Tests.Hosts;
using Microsoft.Playwright;

namespace Coordination.Monitor.Browser.Tests.Showing;

/// <summary>What agents did over time, and which of them is the slowest.</summary>
[Trait("tier", "wide")]
public sealed partial class When_figures_are_looked_at(Chromium chromium, World world)
{
    [GeneratedRegex(@"^\d\d:\d\d$", RegexOptions.None, 1_000)]
    private static partial Regex Minute { get; }

    [Fact, Trait("req", "OPS-01")]
    public async Task The_slowest_agent_type_is_one_click_away_and_its_page_says_when_and_why()
    {
        var seeded = await world.SeededAsync();
        await using var tab = await Tab.OpenAsync(chromium, seeded.Host);
        await tab.GoAsync("/agents");
        var agents = tab.Page.GetByTestId("agents");
        await Assertions
            .Expect(agents.Locator("tr", new() { HasText = "coder" }).Locator("[data-label=Completed]"))
            .Not.ToHaveTextAsync("–");
        await agents.GetByRole(AriaRole.Button, new() { Name = "Run time p95" }).ClickAsync();
        tab.Route.ShouldBe("/agents?sort=-worked");
        await Assertions
            .Expect(agents.GetByRole(AriaRole.Columnheader, new() { Name = "Run time p95" }))
            .ToHaveAttributeAsync("aria-sort", "descending");
        await Assertions.Expect(agents.Locator("tbody tr").First.Locator("[data-label='Run time p95']")).Not.ToHaveTextAsync("–");

        await tab.TurnToAsync("/agents/coder");
        await Assertions.Expect(tab.Page.GetByTestId("causes-of-failures")).ToContainTextAsync("DEGRADED");
        await Assertions.Expect(tab.Page.GetByTestId("kinds")).ToContainTextAsync("merge patch #811");
        var chart = tab.Page.GetByTestId("chart-attempts");
        await chart.Locator("svg").HoverAsync();
        await Assertions.Expect(chart.Locator("figcaption span").Last).ToHaveTextAsync(Minute);

        // On a phone the names of columns are not seen: the order is chosen beside them.
        await tab.Page.SetViewportSizeAsync(390, 844);
        await Shots.TakeAsync(tab.Page, "an-agent-390");
        await tab.TurnToAsync("/agents");
        await tab.Page.GetByLabel("Sort order").SelectOptionAsync("-failed");
        await Assertions.Expect(agents.Locator("tbody tr").First.Locator("[data-label=Failed]")).Not.ToHaveTextAsync("–");
        await Shots.TakeAsync(tab.Page, "agents-390");
        await tab.TurnToAsync("/");
        await Shots.TakeAsync(tab.Page, "overview-390");
        (await Layout.OverflowAsync(tab.Page)).ShouldBeNull();
        await tab.ShouldBeSoundAsync("figures");
    }
}
