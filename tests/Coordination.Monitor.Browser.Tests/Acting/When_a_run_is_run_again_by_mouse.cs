using Coordination.Monitor.Browser.Tests.Driving;
using Coordination.Monitor.Browser.Tests.Hosts;
using Coordination.Workers;
using Microsoft.Playwright;

namespace Coordination.Monitor.Browser.Tests.Acting;

[Trait("tier", "wide")]
public sealed class When_a_run_is_run_again_by_mouse(Chromium chromium)
{
    [Fact, Trait("req", "TRC-07")]
    public async Task It_starts_from_the_chosen_step_with_a_corrected_output_and_both_pages_link_to_each_other()
    {
        await using var host = await MonitorHost.StartAsync(new MonitorHostOptions());
        await using var tab = await Tab.OpenAsync(chromium, host);
        var plan = Plan.Named("report")
            .Step("outline", "coder", Do.Work("the old outline"))
            .Step("publish", "coder", Do.Effect("report"), inputFrom: new Dictionary<string, string> { ["outline"] = "outline" });
        var run = await host.RunAsync(plan, "completed");
        var page = tab.Page;
        await tab.GoAsync($"/runs/{run}");

        await page.GetByTestId("action-run.again").ClickAsync();
        var dialog = page.GetByTestId("operation-dialog");
        await Assertions.Expect(dialog).ToContainTextAsync("Choose the step to start from first.");
        await page.GetByTestId("rerun-from").SelectOptionAsync("publish");
        await Assertions.Expect(dialog).ToContainTextAsync("This may be done twice");
        await page.GetByTestId("rerun-correct").SelectOptionAsync("outline");
        await Assertions.Expect(page.GetByTestId("rerun-output")).ToContainTextAsync("the old outline");
        await page.GetByTestId("rerun-output").FillAsync("""{ "text": "the new outline" }""");
        await page.GetByTestId("rerun-force").CheckAsync();
        await Assertions.Expect(page.GetByTestId("rerun-summary")).ToContainTextAsync("Reused: outline (corrected). Executed: publish.");
        await Axe.ShouldPassAsync(page, "run again dialog");
        await page.GetByTestId("operation-reason").FillAsync("the outline was wrong");
        await page.GetByTestId("operation-submit").ClickAsync();

        await Assertions.Expect(page.GetByTestId("reruns")).ToContainTextAsync("Rerun of");
        await Assertions.Expect(page.GetByTestId("timeline")).ToContainTextAsync("corrected output");
        await page.GetByTestId("reruns").GetByRole(AriaRole.Link).ClickAsync();
        await tab.ShouldComeToAsync($"/runs/{run}");
        await Assertions.Expect(page.GetByTestId("reruns")).ToContainTextAsync("Run again as");
        await tab.ShouldBeSoundAsync("rerun links");
    }
}
