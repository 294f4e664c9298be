using Coordination.Monitor.Browser.Tests.Driving;
using Coordination.Monitor.Browser.Tests.Hosts;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;

namespace Coordination.Monitor.Browser.Tests.Acting;

[Trait("tier", "wide")]
public sealed class When_an_operator_manages_schedules(Chromium chromium)
{
    [Fact]
    public async Task The_page_runs_pauses_edits_and_deletes_them()
    {
        await using var host = await MonitorHost.StartAsync();
        await using var tab = await Tab.OpenAsync(chromium, host);
        var (page, stop) = (tab.Page, TestContext.Current.CancellationToken);
        var schedules = host.Services.GetRequiredService<ScheduleClient>();
        var options = new ScheduleOptions { Cron = "30 2 29 2 *", Zone = "Europe/Berlin" };
        await schedules.PutAsync("reports/leap-day", Plan.Named("<b>report</b>").Step("write", "critic", Do.Work()), options, stop);
        await schedules.PutAsync("typo", Plan.Named("typo").Step("write", "critik", Do.Work()), options, stop);
        await schedules.RunNowAsync("typo", cancellationToken: stop);
        await tab.GoAsync("/schedules");
        var row = page.GetByRole(AriaRole.Row).Filter(new() { HasText = "plan <b>report</b>" });

        await ActAsync("run");
        await Assertions.Expect(row).ToContainTextAsync("Completed", new() { Timeout = 60_000 });
        await row.Locator("summary").ClickAsync();
        await Assertions.Expect(row).ToContainTextAsync("-02-29 02:30 +01:00");
        await Assertions.Expect(page.GetByTestId("schedules")).ToContainTextAsync("Rejected", new() { Timeout = 60_000 });
        await Shots.TakeAsync(page, "schedules");
        await page.SetViewportSizeAsync(390, 800);
        await Axe.ShouldPassAsync(page, "schedules");
        await Shots.TakeAsync(page, "schedules-narrow");
        (await Layout.OverflowAsync(page)).ShouldBeNull();
        await page.SetViewportSizeAsync(1440, 900);

        await ActAsync("pause");
        await Assertions.Expect(row).ToContainTextAsync("Paused");
        await ActAsync("times", cron: "0 9 1 1 *");
        await Assertions.Expect(row).ToContainTextAsync("0 9 1 1 *");
        await ActAsync("delete");
        await Assertions.Expect(row).ToHaveCountAsync(0);

        async Task ActAsync(string act, string? cron = null)
        {
            await row.GetByTestId($"schedule-{act}").ClickAsync();
            if (cron is not null)
                await page.GetByTestId("cron").FillAsync(cron);
            await page.GetByTestId("reason").FillAsync("checked");
            await Shots.TakeAsync(page, $"schedules-{act}");
            await page.GetByTestId("schedule-submit").ClickAsync();
        }
    }
}
