using System.Text.Json;
using Coordination.Monitor.Browser.Tests.Driving;
using Coordination.Monitor.Browser.Tests.Hosts;
using Coordination.Workers;
using Microsoft.Playwright;

namespace Coordination.Monitor.Browser.Tests.Showing;

/// <summary>Pages state only what is true, and their navigation reaches everything.</summary>
[Trait("req", "OPS-01")]
[Trait("tier", "wide")]
public sealed class When_an_operator_relies_on_a_page(Chromium chromium, World world)
{
    [Fact]
    public async Task The_navigation_has_six_entries_and_one_badge_and_a_run_has_five_tabs()
    {
        var seeded = await world.SeededAsync();
        await using var tab = await Tab.OpenAsync(chromium, seeded.Host);
        await tab.GoAsync("/flow");
        var nav = tab.Page.GetByRole(AriaRole.Navigation, new() { Name = "Pages", Exact = true });

        await Assertions.Expect(nav.Locator("a")).ToContainTextAsync(["Overview", "Inbox", "Runs", "Agents", "Spend", "System"]);
        await Assertions.Expect(nav.Locator("a")).ToHaveCountAsync(6);
        await Assertions.Expect(nav.GetByTestId("badge")).ToHaveCountAsync(1);
        await Assertions.Expect(nav.Locator("[aria-current]")).ToHaveTextAsync("System");

        await tab.TurnToAsync($"/runs/{seeded.Failed}/messages");
        var tabs = tab.Page.GetByRole(AriaRole.Navigation, new() { Name = "Tabs of the run" });
        await Assertions.Expect(tabs.Locator("a")).ToHaveTextAsync(["Trace", "Conversation", "Effects", "Data", "History"]);
        await Assertions.Expect(tabs.Locator("[aria-current]")).ToHaveTextAsync("History");
        await tab.ShouldBeSoundAsync("navigation");
    }

    [Fact]
    public async Task A_step_that_waits_for_a_ballot_is_not_said_to_expire_at_its_next_check()
    {
        var seeded = await world.SeededAsync();

        var timers = (await seeded.Host.GetAsync($"timers?run={seeded.Voting}")).Rows().Select(timer => timer.Text("what")).ToList();

        timers.ShouldContain("next check of the ballot of step publish; nothing expires");
        timers.ShouldNotContain(what => what.Contains("answer", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_overview_separates_waiting_runs_marks_estimates_and_links_a_question_to_its_form()
    {
        var seeded = await world.SeededAsync();
        await using var tab = await Tab.OpenAsync(chromium, seeded.Host);
        await tab.GoAsync("/");

        await Assertions.Expect(tab.Page.GetByTestId("state-waits-for-person").Locator("b")).ToHaveTextAsync("3");
        await Assertions.Expect(tab.Page.GetByTestId("state-running").Locator("b")).ToHaveTextAsync("2");
        await Assertions.Expect(tab.Page.GetByTestId("chart-took")).ToContainTextAsync("≈");
        await tab.Page.GetByTestId("attention-question").ClickAsync();
        await Assertions
            .Expect(tab.Page.GetByRole(AriaRole.Region, new() { Name = "The decision" }))
            .ToContainTextAsync("Which account is to be credited?");
        await tab.ShouldBeSoundAsync("overview");
    }

    [Fact]
    public async Task A_failure_reason_of_an_agent_leads_to_the_runs_that_had_it()
    {
        var seeded = await world.SeededAsync();
        await using var tab = await Tab.OpenAsync(chromium, seeded.Host);
        await tab.GoAsync("/agents/coder");

        await tab
            .Page.GetByTestId("causes-of-failures")
            .GetByRole(AriaRole.Link, new() { Name = "DEGRADED" })
            .ClickAsync(new() { Timeout = 15_000 });

        await Assertions.Expect(tab.Page.GetByTestId("run-grid")).ToContainTextAsync("translate manual");
        await tab.ShouldBeSoundAsync("failure reasons");
    }

    [Fact]
    public async Task A_phone_shows_the_environment_all_entries_and_the_timeline_without_scrolling()
    {
        var seeded = await world.SeededAsync();
        await using var tab = await Tab.OpenAsync(chromium, seeded.Host, new TabOptions(390, 844));
        await tab.GoAsync($"/runs/{seeded.Failed}");

        await Assertions.Expect(tab.Page.GetByTitle("Environment")).ToBeInViewportAsync();
        foreach (var entry in await tab.Page.GetByRole(AriaRole.Navigation, new() { Name = "Pages", Exact = true }).Locator("a").AllAsync())
            await Assertions.Expect(entry).ToBeInViewportAsync(new() { Ratio = 1 });
        await Assertions.Expect(tab.Page.GetByTestId("bar").First).ToBeInViewportAsync();
        await tab.ShouldBeSoundAsync("phone");
    }

    [Fact]
    public async Task A_failed_run_names_the_effects_that_remain_and_shows_its_payloads_as_valid_json()
    {
        await using var host = await MonitorHost.StartAsync();
        var run = await host.RunAsync(
            Plan.Named("refund")
                .Step("reserve", "coder", Do.Effect("UNDONE-1"), compensateWith: "coder")
                .Step(
                    "pay",
                    "coder",
                    new
                    {
                        @do = "effect",
                        order = "A-200",
                        cents = 49_900,
                    },
                    after: ["reserve"]
                )
                .Step("verify", "critic", Do.Fail("Wrong order"), after: ["pay"])
                .Build(),
            "failed"
        );
        await using var tab = await Tab.OpenAsync(chromium, host);
        await tab.GoAsync($"/runs/{run}/payloads");

        await Assertions.Expect(tab.Page.GetByTestId("remaining-effects")).ToContainTextAsync("A-200");
        await Assertions.Expect(tab.Page.GetByTestId("remaining-effects")).Not.ToContainTextAsync("UNDONE-1");
        var payloads = tab.Page.GetByTestId("view-payloads");
        var json = await payloads.Locator("pre", new() { HasText = "49900" }).InnerTextAsync();
        JsonSerializer.Deserialize<JsonElement>(json).GetProperty("cents").GetInt32().ShouldBe(49_900);
        await Assertions.Expect(payloads).ToContainTextAsync("499.00");
        await Axe.ShouldPassAsync(tab.Page, "remaining effects");
        await Shots.TakeAsync(tab.Page, "remaining-effects");
        await tab.ShouldBeSoundAsync("remaining effects");
    }

    [Fact]
    public async Task The_page_of_a_rejected_run_says_that_it_was_rejected()
    {
        await using var host = await MonitorHost.StartAsync();
        var run = await host.RunAsync(Seed.OneStep("typo", Do.Work(), "codr"));
        await host.Runs.WaitAsync(run, Tab.MaxWait, TestContext.Current.CancellationToken);
        await using var tab = await Tab.OpenAsync(chromium, host);
        await tab.GoAsync($"/runs/{run}");

        await Assertions.Expect(tab.Page.GetByTestId("gone").Locator("h2")).ToHaveTextAsync("The run was rejected");
        await Assertions.Expect(tab.Page.GetByTestId("gone")).ToContainTextAsync("codr");
    }
}
