using Coordination.Monitor.Browser.Tests.Driving;
using Coordination.Monitor.Browser.Tests.Hosts;
using Microsoft.Playwright;

namespace Coordination.Monitor.Browser.Tests.Acting;

[Trait("req", "OPS-01")]
[Trait("tier", "wide")]
public sealed class When_an_admission_limit_is_edited(Chromium chromium)
{
    [Fact]
    public async Task The_list_and_the_audit_log_show_each_change()
    {
        await using var host = await MonitorHost.StartAsync();
        await using var tab = await Tab.OpenAsync(chromium, host);
        var page = tab.Page;
        await tab.GoAsync("/admission");

        await page.GetByTestId("limit-add").ClickAsync();
        await page.GetByTestId("name").FillAsync("planner");
        await page.GetByTestId("runs").FillAsync("17");
        await page.GetByTestId("reason").FillAsync("a flood");
        await Axe.ShouldPassAsync(page, "limit");
        await Shots.TakeAsync(page, "admission-dialog");
        await page.GetByTestId("limit-submit").ClickAsync();
        await Assertions.Expect(page.GetByTestId("limits")).ToContainTextAsync("agent:planner17", new() { Timeout = 30_000 });
        await page.GetByTestId("limit-remove").ClickAsync();
        await page.GetByTestId("reason").FillAsync("it is over");
        await page.GetByTestId("limit-submit").ClickAsync();
        await Assertions.Expect(page.GetByTestId("limit-remove")).ToHaveCountAsync(0, new() { Timeout = 30_000 });

        await tab.TurnToAsync("/audit?kind=admission.set");
        await Assertions.Expect(page.Locator("main")).ToContainTextAsync("a flood", new() { Timeout = 30_000 });
        await Assertions.Expect(page.Locator("option[value='team.rotate']")).ToHaveCountAsync(1, new() { Timeout = 30_000 });
    }
}
