using Coordination.Monitor.Browser.Tests.Driving;
using Coordination.Monitor.Browser.Tests.Hosts;
using Coordination.Workers;
using Microsoft.Playwright;

namespace Coordination.Monitor.Browser.Tests.Acting;

[Trait("tier", "wide")]
public sealed class When_a_budget_holds_a_run(Chromium chromium)
{
    [Fact, Trait("req", "BKP-15")]
    public async Task Its_page_leads_to_the_inbox_where_an_approver_raises_the_budget()
    {
        await using var host = await MonitorHost.StartAsync();
        await using var tab = await Tab.OpenAsync(chromium, host);
        var page = tab.Page;
        var run = await host.RunAsync(Plan.Named("audit").Budget(usd: 0.01m).Step("one", "critic", Do.Think("Is it right?")).Build());
        await host.UntilAsync("runs?q=waits:budget", list => list.Rows().Any());

        await tab.GoAsync($"/runs/{run}");
        await Assertions.Expect(page.GetByTestId("held")).ToContainTextAsync("$0.00 of $0.01 used");
        await Shots.TakeAsync(page, "budget-held-run");
        await page.GetByTestId("held").GetByRole(AriaRole.Link).ClickAsync();
        await page.GetByTestId("action-budget.raise").WaitForAsync();
        await Axe.ShouldPassAsync(page, "a held budget");
        await Shots.TakeAsync(page, "budget-inbox");
        await page.GetByTestId("action-budget.raise").ClickAsync();
        await page.GetByTestId("raise-usd").FillAsync("2");
        await Assertions.Expect(page.GetByTestId("operation-dialog")).ToContainTextAsync("$0.00 of $2.01 used");
        await Shots.TakeAsync(page, "budget-raise");
        await page.GetByTestId("operation-submit").ClickAsync();

        await host.UntilRunAsync(run, "completed");
        await tab.GoAsync("/spend");
        await Assertions.Expect(page.GetByTestId("budgets")).ToContainTextAsync("$0.03 of $2.01");
        (await page.Locator("progress").EvaluateAsync<double>("bar => bar.value")).ShouldBe(0.015, tolerance: 0.005);
        await Assertions.Expect(page.GetByTestId("chart-spend").GetByTestId("scale")).ToContainTextAsync("$0.04");
        await Axe.ShouldPassAsync(page, "spend with a budget");
        await Shots.TakeAsync(page, "budget-spend");
        await page.SetViewportSizeAsync(390, 1100);
        await Shots.TakeAsync(page, "budget-spend-390");
    }
}
