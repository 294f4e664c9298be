using Coordination.Monitor.Browser.Tests.Driving;
using Coordination.Monitor.Browser.Tests.Hosts;
using Coordination.Monitor.Tests.Runs;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Playwright;

namespace Coordination.Monitor.Browser.Tests.Showing;

[Trait("req", "OPS-01")]
[Trait("tier", "wide")]
public sealed class When_a_long_conversation_is_read(Chromium chromium)
{
    [Fact]
    public async Task One_click_in_the_timeline_shows_19_calls_on_a_few_screens_and_another_shows_the_whole_run()
    {
        await using var provider = ScriptedProvider.Start(SupportAgent.Script);
        await using var host = await MonitorHost.StartAsync(
            new MonitorHostOptions { Services = all => SupportAgent.AddTo(all, provider.Client(WireFormat.Anthropic)) }
        );
        var plan = Plan.Named("ticket")
            .Step("triage", "support", new Ticket("Hello.", Levels: 2))
            .Step("solve", "support", new Ticket("Please refund <b>me</b>."), after: ["triage"])
            .Step("reply", "discreet", inputFrom: new Dictionary<string, string> { ["text"] = "triage#/text" }, after: ["solve"]);
        var run = await host.RunAsync(plan, until: "completed");
        await using var tab = await Tab.OpenAsync(chromium, host);
        var page = tab.Page;
        await tab.GoAsync($"/runs/{run}");
        await Assertions.Expect(page.GetByTestId("called").Locator("[data-depth='2']")).ToContainTextAsync("$0.0006");
        await Shots.TakeAsync(page, "nested-child-runs");
        await Axe.ShouldPassAsync(page, "nested child runs");

        await page.GetByRole(AriaRole.Link, new() { Name = "Transcript of solve" }).ClickAsync();
        var steps = page.GetByTestId("step-transcript");
        await Assertions.Expect(steps.GetByTestId("tool-card")).ToHaveCountAsync(19);
        await Assertions.Expect(steps.GetByText(SupportAgent.Instructions)).ToHaveCountAsync(1);
        await Assertions.Expect(steps.GetByTestId("tool-card").Last).ToContainTextAsync("paid 4990 for 17");
        await Assertions.Expect(steps).ToContainTextAsync("Please refund <b>me</b>.");
        await Assertions.Expect(steps).ToContainTextAsync(SupportAgent.Reasoning);
        (await steps.BoundingBoxAsync())!.Height.ShouldBeLessThan(3_000);
        await Shots.TakeAsync(page, "a-transcript");
        await Axe.ShouldPassAsync(page, "a transcript");

        await page.GetByRole(AriaRole.Link, new() { Name = "All steps" }).ClickAsync();
        await Assertions.Expect(steps.Locator("h2")).ToHaveTextAsync(["triage", "solve", "reply"]);
        await Assertions.Expect(steps.Last).ToContainTextAsync("The prompt was not kept");
        await steps.Last.ScrollIntoViewIfNeededAsync();
        await Shots.TakeAsync(page, "a-whole-run");
        await page.SetViewportSizeAsync(390, 844);
        await tab.DrawnAsync();
        await Shots.TakeAsync(page, "a-whole-run-390");
        (await Layout.OverflowAsync(page)).ShouldBeNull();
        await tab.ShouldBeSoundAsync("a transcript");
    }
}
