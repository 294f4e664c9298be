using Coordination.Monitor.Browser.Tests.Driving;
using Coordination.Monitor.Browser.Tests.Hosts;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;

namespace Coordination.Monitor.Browser.Tests.Acting;

[Trait("tier", "wide")]
public sealed class When_a_run_waits_for_a_lock(Chromium chromium)
{
    private const string Name = "account/<b>17</b>?a=1&b#c";

    [Fact, Trait("req", "LCK-04")]
    public async Task Its_page_leads_to_the_holder_and_an_operator_releases_the_lock_and_edits_the_record()
    {
        await using var host = await MonitorHost.StartAsync();
        await using var tab = await Tab.OpenAsync(chromium, host);
        var page = tab.Page;
        await host
            .Services.GetRequiredService<RecordClient>()
            .PutAsync(Name, new { cents = long.MaxValue }, 0, cancellationToken: TestContext.Current.CancellationToken);
        var holder = await host.RunAsync(Plan.Named("close").Step("confirm", "critic", Do.Ask("Close it?")).Locks(Name).Build());
        await host.UntilAsync("runs?q=waits:person", list => list.Rows().Any());
        var run = await host.RunAsync(Plan.Named("fees").Step("charge", "critic", Do.Work()).Records(Name).Build());
        await host.UntilAsync("runs?q=waits:lock", list => list.Rows().Any());

        await tab.GoAsync($"/runs/{run}");
        var wait = page.GetByTestId("lock-wait");
        await Assertions.Expect(wait).ToContainTextAsync($"Step charge waits for lock {Name}, held by run");
        await Assertions.Expect(wait.GetByRole(AriaRole.Link).Last).ToHaveAttributeAsync("href", $"/coordination/runs/{holder}");
        await PollAsync(page, "lock-run");
        await tab.GoAsync("/locks");
        await page.GetByTestId("locks").WaitForAsync();
        await PollAsync(page, "lock-list");
        await page.GetByTestId("locks").GetByRole(AriaRole.Link).First.ClickAsync();
        await page.GetByTestId("waiters").WaitForAsync();
        await PollAsync(page, "lock-queue");
        await page.GetByTestId("release").ClickAsync();
        await page.GetByTestId("reason").FillAsync("nobody answers");
        await Shots.TakeAsync(page, "lock-release");
        await page.GetByTestId("release-submit").ClickAsync();
        await host.UntilRunAsync(run, "completed");

        await tab.GoAsync("/records?prefix=acc");
        await page.GetByTestId("records").GetByRole(AriaRole.Link).First.ClickAsync();
        await page.GetByTestId("show-value").ClickAsync();
        await page.GetByTestId("edit").ClickAsync();
        await page.GetByTestId("reason").FillAsync("checked");
        await Shots.TakeAsync(page, "lock-record-edit");
        await page.GetByTestId("write-submit").ClickAsync();
        await Assertions.Expect(page.GetByTestId("value")).ToContainTextAsync("Value of version 2");
        await Assertions.Expect(page.GetByTestId("value")).ToContainTextAsync($"{long.MaxValue}");
        await PollAsync(page, "lock-record");
    }

    private static async Task PollAsync(IPage page, string name)
    {
        await Shots.TakeAsync(page, name);
        await page.SetViewportSizeAsync(390, 800);
        await Axe.ShouldPassAsync(page, name);
        await Shots.TakeAsync(page, $"{name}-narrow");
        (await Layout.OverflowAsync(page)).ShouldBeNull(name);
        await page.SetViewportSizeAsync(1440, 900);
    }
}
