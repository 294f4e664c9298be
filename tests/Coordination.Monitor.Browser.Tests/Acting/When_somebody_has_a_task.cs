using System.Diagnostics;
using System.Globalization;
using Coordination.Monitor.Browser.Tests.Driving;
using Coordination.Monitor.Browser.Tests.Hosts;
using Microsoft.Playwright;

namespace Coordination.Monitor.Browser.Tests.Acting;

/// <summary>What people come for, each time from the overview: it takes no more clicks than are written here, and less than half a minute.</summary>
[Trait("tier", "wide")]
public sealed class When_somebody_has_a_task(Chromium chromium, World world)
{
    private const double MaxSeconds = 30;

    [Fact, Trait("req", "OPS-01")]
    public async Task What_they_want_to_know_is_a_few_clicks_away()
    {
        var seeded = await world.SeededAsync();
        await using var tab = await Tab.OpenAsync(chromium, seeded.Host);
        var page = tab.Page;
        var main = page.Locator("main");
        var rows = page.GetByTestId("run-grid").GetByRole(AriaRole.Row);

        await DoAsync(
            tab,
            "find the run of a ticket",
            clicks: 1,
            async hand =>
            {
                await hand.PressAsync("Control+k");
                await hand.TypeAsync("patch/812");
                await hand.ClickAsync(page.GetByTestId("palette").GetByRole(AriaRole.Option, new() { Name = "merge patch #812" }));
                await Assertions.Expect(main.Locator("h1")).ToContainTextAsync("merge patch #812");
            }
        );
        await DoAsync(
            tab,
            "say why a run failed, and what was undone",
            clicks: 2,
            async hand =>
            {
                await hand.ClickAsync(page.GetByTestId("state-failed"));
                await hand.ClickAsync(rows.GetByRole(AriaRole.Link, new() { Name = "patch/812" }));
                await Assertions.Expect(main).ToContainTextAsync("writes outside of the sandbox");
                await Assertions.Expect(main.GetByRole(AriaRole.Definition).Filter(new() { HasText = "read" }).First).ToBeVisibleAsync();
            }
        );
        await DoAsync(
            tab,
            "say who was against it, and what would change the decision",
            clicks: 2,
            async hand =>
            {
                await hand.ClickAsync(page.GetByTestId("attention-ballot").Filter(new() { HasText = "one test is red" }));

                await Assertions.Expect(main).ToContainTextAsync("What would change the outcome");
                await Assertions.Expect(main).ToContainTextAsync("Dissent");
            }
        );
        await DoAsync(
            tab,
            "find the slowest agent type of the last hour",
            clicks: 2,
            async hand =>
            {
                await hand.ClickAsync(page.GetByTestId("nav-agents"));
                await hand.ClickAsync(page.GetByTestId("agents").GetByRole(AriaRole.Button, new() { Name = "Run time p95" }));
                await Assertions
                    .Expect(page.GetByTestId("agents").Locator("tbody tr").First.Locator("[data-label='Run time p95']"))
                    .Not.ToHaveTextAsync("–");
            }
        );
        await DoAsync(
            tab,
            "say what an agent type cost today",
            clicks: 2,
            async hand =>
            {
                await hand.ClickAsync(page.GetByTestId("nav-agents"));
                await hand.ClickAsync(main.GetByRole(AriaRole.Button, new() { Name = "Day" }));
                await Assertions
                    .Expect(page.GetByTestId("agents").Locator("tr", new() { HasText = "critic" }).Locator("[data-label=Cost]"))
                    .ToContainTextAsync("$0.03");
            }
        );
        await DoAsync(
            tab,
            "see whether an agent type is missing or has too much to do",
            clicks: 1,
            async hand =>
            {
                await hand.ClickAsync(page.GetByTestId("nav-agents"));
                await Assertions.Expect(page.GetByTestId("agents").Locator("tr[data-copy=planner]")).ToContainTextAsync("Online");
            }
        );
        await DoAsync(
            tab,
            "read what a model was asked, what it answered and cost",
            clicks: 1,
            async hand =>
            {
                await hand.PressAsync("Control+k");
                await hand.TypeAsync("feedback");
                await hand.ClickAsync(page.GetByTestId("palette").GetByRole(AriaRole.Option, new() { Name = "read the feedback" }));
                await Assertions.Expect(page.GetByTestId("step-transcript")).ToContainTextAsync(Model.Answer);
                await Assertions.Expect(page.GetByTestId("step-transcript")).ToContainTextAsync("$0.03");

                // The timeline has the same, a few clicks further.
                await page.GetByRole(AriaRole.Link, new() { Name = "Trace", Exact = true }).ClickAsync();
                await page.GetByTestId("timeline").GetByRole(AriaRole.Button, new() { Name = "one", Exact = true }).ClickAsync();
                var step = page.GetByTestId("bar-detail");
                await step.GetByTestId("show-contents").ClickAsync();
                await Assertions.Expect(step).ToContainTextAsync("Are our customers content?");
                await Assertions.Expect(step).ToContainTextAsync(Model.Answer);
                await Assertions.Expect(step).ToContainTextAsync("$0.03");
            }
        );
        await DoAsync(
            tab,
            "read the conversation of a run",
            clicks: 2,
            async hand =>
            {
                await hand.PressAsync("Control+k");
                await hand.TypeAsync("feedback");
                await hand.ClickAsync(page.GetByTestId("palette").GetByRole(AriaRole.Option, new() { Name = "read the feedback" }));
                await hand.ClickAsync(page.GetByTestId("tab-conversation"));
                await Assertions.Expect(page.GetByTestId("conversation")).ToContainTextAsync("Are our customers content?");
                await Assertions.Expect(page.GetByTestId("conversation")).ToContainTextAsync(Model.Answer);
            }
        );
        await DoAsync(
            tab,
            "compare two runs",
            clicks: 4,
            async hand =>
            {
                await hand.ClickAsync(page.GetByTestId("nav-runs"));
                await hand.ClickAsync(rows.Nth(1).GetByRole(AriaRole.Checkbox));
                await hand.ClickAsync(rows.Nth(2).GetByRole(AriaRole.Checkbox));
                await hand.ClickAsync(page.GetByTestId("selection").GetByRole(AriaRole.Button, new() { Name = "Compare" }));
                await Assertions.Expect(main).ToContainTextAsync("Step by step");
            }
        );
        await DoAsync(
            tab,
            "send somebody a moment of a run",
            clicks: 3,
            async hand =>
            {
                await hand.ClickAsync(page.GetByTestId("state-failed"));
                await hand.ClickAsync(rows.GetByRole(AriaRole.Link, new() { Name = "patch/812" }));
                await hand.ClickAsync(page.GetByTestId("slider").GetByRole(AriaRole.Button, new() { Name = "Previous event" }));
                await Assertions.Expect(main).ToContainTextAsync("as of event");
                tab.Route.ShouldContain("?at=", customMessage: "the address is what one sends");
            }
        );
        await tab.ShouldBeSoundAsync("tasks of looking");
    }

    [Fact, Trait("req", "OPS-02")]
    public async Task What_they_decide_is_said_in_a_few_clicks_and_without_JSON()
    {
        await using var host = await MonitorHost.StartAsync();
        await using var tab = await Tab.OpenAsync(chromium, host);
        var page = tab.Page;
        var main = page.Locator("main");
        var decide = main.GetByRole(AriaRole.Link, new() { Name = "Review decisions" });
        var form = page.GetByTestId("decision-form");

        var paying = await host.RunAsync(Seed.OneStep("pay supplier", Do.Doubt("LOST-4711"), "publisher"), "input-wait");
        await DoAsync(
            tab,
            "settle an effect in doubt",
            clicks: 5,
            async hand =>
            {
                await hand.ClickAsync(decide);
                await hand.ClickAsync(form.GetByRole(AriaRole.Radio, new() { Name = "It happened" }));
                await hand.ClickAsync(form.GetByRole(AriaRole.Textbox, new() { Name = "Result of the call" }));
                await hand.TypeAsync("paid");
                await hand.ClickAsync(form.GetByTestId("decision-reason"));
                await hand.TypeAsync("seen in the ledger");
                await hand.ClickAsync(form.GetByTestId("decide"));
                await host.UntilRunAsync(paying, "completed");
            }
        );
        var asking = await host.RunAsync(Seed.OneStep("refund", Do.Ask("Which account?")), "input-wait");
        await DoAsync(
            tab,
            "answer an agent",
            clicks: 2,
            async hand =>
            {
                await hand.ClickAsync(decide);
                await hand.ClickAsync(form.GetByRole(AriaRole.Textbox, new() { Name = "Your answer" }));
                await hand.TypeAsync("DE-4711");
                await hand.PressAsync("Control+Enter");
                await host.UntilRunAsync(asking, "completed");
            }
        );
        var ballots = await Task.WhenAll(
            Enumerable.Range(811, 5).Select(patch => host.BallotAsync($"Merge patch #{patch}?", new { security = "no" }))
        );
        await DoAsync(
            tab,
            "decide five ballots that are alike",
            clicks: 4,
            async hand =>
            {
                await hand.ClickAsync(decide);
                await hand.ClickAsync(form.GetByRole(AriaRole.Radio, new() { Name = "no", Exact = true }));
                await hand.ClickAsync(form.GetByTestId("answer-together"));
                await Assertions.Expect(form.GetByTestId("decide")).ToContainTextAsync("Answer 5");
                await hand.ClickAsync(form.GetByTestId("decide"));
                foreach (var ballot in ballots)
                    await host.UntilAsync($"ballots/{ballot}", each => each.GetProperty("ballot").Text("status") == "decided");
            }
        );
        await DoAsync(
            tab,
            "stop an agent type",
            clicks: 3,
            async hand =>
            {
                await hand.ClickAsync(page.GetByTestId("nav-agents"));
                await hand.ClickAsync(main.GetByRole(AriaRole.Button, new() { Name = "Pause coder…" }));
                await hand.ClickAsync(page.GetByTestId("stop-submit"));
                await Assertions.Expect(page.GetByTestId("stopped")).ToContainTextAsync("coder is paused");
            }
        );
        await host.LettersAsync(3, "The provider did not answer");
        await DoAsync(
            tab,
            "retry all dead letters of one reason",
            clicks: 5,
            async hand =>
            {
                await hand.ClickAsync(page.GetByTestId("nav-inbox"));
                await hand.ClickAsync(page.GetByTestId("page-dead-letters"));
                await hand.ClickAsync(page.GetByTestId("action-dead-letter.retry"));
                await hand.ClickAsync(page.GetByTestId("operation-reason"));
                await hand.TypeAsync("the provider is back");
                await hand.ClickAsync(page.GetByTestId("operation-submit"));
                await tab.ShouldComeToAsync("/operations/");
            }
        );
        await host.RunAsync(Seed.OneStep("import", Do.Fail("The archive is locked")), "failed");
        await DoAsync(
            tab,
            "run a failed run again",
            clicks: 5,
            async hand =>
            {
                await hand.ClickAsync(page.GetByTestId("state-failed"));
                await hand.ClickAsync(page.GetByTestId("run-grid").GetByRole(AriaRole.Link, new() { Name = "import" }));
                await hand.ClickAsync(page.GetByTestId("action-run.again"));
                await hand.ClickAsync(page.GetByTestId("operation-reason"));
                await hand.TypeAsync("it is free again");
                await hand.ClickAsync(page.GetByTestId("operation-submit"));
                await host.UntilAsync("runs?q=name:import", found => found.Rows().Count() == 2);
            }
        );
        await tab.ShouldBeSoundAsync("tasks of deciding");
    }

    private static async Task DoAsync(Tab tab, string task, int clicks, Func<Hand, Task> way)
    {
        await tab.TurnToAsync("/");
        var hand = new Hand(tab.Page);
        var clock = Stopwatch.StartNew();
        await way(hand);
        TestContext.Current.TestOutputHelper?.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"| {task} | {hand.Clicks} clicks | {hand.Seconds:0} s of a person | {clock.Elapsed.TotalSeconds:0.0} s of the page |"
            )
        );
        hand.Clicks.ShouldBeLessThanOrEqualTo(clicks, $"clicks to {task}");
        hand.Seconds.ShouldBeLessThan(MaxSeconds, $"seconds to {task}");
    }
}
