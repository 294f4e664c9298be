using Coordination.Monitor.Browser.Tests.Driving;
using Coordination.Monitor.Browser.Tests.Hosts;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;

namespace Coordination.Monitor.Browser.Tests.Acting;

[Trait("tier", "wide")]
public sealed class When_an_operator_erases_a_customer(Chromium chromium)
{
    [Fact]
    public async Task A_run_the_runs_of_a_query_and_a_record_lose_their_content_and_the_page_says_so()
    {
        await using var host = await MonitorHost.StartAsync();
        await using var tab = await Tab.OpenAsync(chromium, host);
        var (page, stop) = (tab.Page, TestContext.Current.CancellationToken);
        var (main, dialog) = (page.Locator("main"), page.GetByTestId("operation-dialog"));
        var plan = Plan.Named("claim").Step("assess", "coder", Do.Work("Zelda"));
        var first = await host.RunAsync(plan, "completed");
        var second = await host.Services.GetRequiredService<RunClient>().SubmitAsync(plan, new SubmitOptions { Requester = "Zelda" }, stop);
        await host.UntilRunAsync(second, "completed");
        await host.Services.GetRequiredService<RecordClient>().PutAsync("customer/17", new { name = "Zelda" }, 0, cancellationToken: stop);

        await tab.GoAsync($"/runs/{first}/payloads");
        await Assertions.Expect(main).ToContainTextAsync("Zelda");
        await EraseAsync("run.erase", "Erases 1 run", "erase-run");
        await Assertions.Expect(page.GetByTestId("erased")).ToContainTextAsync("This run was erased");
        await Assertions.Expect(main).Not.ToContainTextAsync("Zelda");
        await Assertions.Expect(page.GetByTestId("export-for-replay")).ToHaveCountAsync(0);
        await Axe.ShouldPassAsync(page, "erased run");
        await Shots.TakeAsync(page, "erased-run");

        await tab.GoAsync("/runs?q=requester:Zelda");
        await EraseAsync("run.erase", "1 target", "erase-query");
        await page.WaitForURLAsync("**/operations/*");
        await tab.GoAsync($"/runs/{second}");
        await page.GetByTestId("erased").WaitForAsync();

        await tab.GoAsync("/records");
        await page.GetByTestId("records").GetByRole(AriaRole.Link).First.ClickAsync();
        await page.GetByTestId("show-value").ClickAsync();
        await Assertions.Expect(main).ToContainTextAsync("Zelda");
        await EraseAsync("record.erase", "customer/17", "erase-record");
        await Assertions.Expect(page.GetByTestId("value")).ToContainTextAsync("null");
        await tab.ShouldBeSoundAsync("erasure");

        async Task EraseAsync(string kind, string preview, string shot)
        {
            await page.GetByTestId($"action-{kind}").ClickAsync();
            await Assertions.Expect(dialog).ToContainTextAsync(preview);
            await page.GetByTestId("operation-reason").FillAsync("request 204");
            await Shots.TakeAsync(page, shot);
            await page.GetByTestId("operation-submit").ClickAsync();
        }
    }
}
