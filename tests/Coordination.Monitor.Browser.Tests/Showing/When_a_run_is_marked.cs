using Coordination.Monitor.Browser.Tests.Driving;
using Coordination.Monitor.Browser.Tests.Hosts;
using Coordination.Workers;
using Microsoft.Playwright;

namespace Coordination.Monitor.Browser.Tests.Showing;

[Trait("tier", "wide")]
public sealed class When_a_run_is_marked(Chromium chromium)
{
    [Fact, Trait("req", "TRC-08"), Trait("req", "TRC-09")]
    public async Task Two_clicks_lead_from_the_list_to_the_values_that_differ_from_a_good_run()
    {
        await using var host = await MonitorHost.StartAsync();
        await using var tab = await Tab.OpenAsync(chromium, host);
        var page = tab.Page;
        await RunAsync("refund 49.90", "Is it right?");
        await RunAsync("refund 499.00", Model.TooMuch);
        await host.UntilAsync("runs?q=status:completed", list => list.Rows().Count() == 2);

        await tab.GoAsync("/runs?q=mark:any");
        await Assertions.Expect(page.GetByTestId("marked")).ToHaveTextAsync("truncated");
        await Shots.TakeAsync(page, "marks-list");
        await page.Locator("main").GetByRole(AriaRole.Link, new() { Name = "ticket", Exact = true }).ClickAsync();
        await Assertions.Expect(page.GetByTestId("marks")).ToContainTextAsync("truncated at verify: 1 of 1 model answers was cut off");
        await Axe.ShouldPassAsync(page, "a marked run");
        await Shots.TakeAsync(page, "marks-run");
        await page.GetByTestId("compare-good").ClickAsync();

        var first = page.GetByTestId("first-difference");
        await Assertions.Expect(first).ToContainTextAsync("support");
        await Assertions.Expect(first.GetByRole(AriaRole.Row).Last).ToContainTextAsync("Output said \"refund 49.90\"\"refund 499.00\"");
        await Axe.ShouldPassAsync(page, "a comparison");
        await Shots.TakeAsync(page, "marks-compare");

        await using var viewer = await Tab.OpenAsync(chromium, host, new TabOptions(Width: 390, Roles: "viewer"));
        await viewer.GoAsync(tab.Route);
        await Assertions.Expect(viewer.Page.GetByTestId("first-difference")).ToContainTextAsync("not shown");
        await Assertions.Expect(viewer.Page.Locator("main")).Not.ToContainTextAsync("499.00");
        await Shots.TakeAsync(viewer.Page, "marks-compare-viewer");

        Task RunAsync(string work, string prompt) =>
            host.RunAsync(
                Plan.Named("ticket")
                    .Step("triage", "planner", Do.Work())
                    .Step("support", "coder", Do.Work(work), after: ["triage"])
                    .Step("verify", "critic", Do.Think(prompt), after: ["support"])
                    .Build(),
                "completed"
            );
    }
}
