using Coordination.Monitor.Browser.Tests.Driving;
using Coordination.Monitor.Browser.Tests.Hosts;
using Coordination.Monitor.Tests.Live;
using Microsoft.Playwright;

namespace Coordination.Monitor.Browser.Tests.Living;

[Trait("req", "OPS-01")]
[Trait("tier", "wide")]
public sealed class When_agents_publish_text(Chromium chromium)
{
    [Fact]
    public async Task The_page_shows_each_text_once_through_a_retry_a_reload_and_a_pause_for_other_windows()
    {
        var cues = new Cues();
        await using var host = await MonitorHost.StartAsync(new MonitorHostOptions { Services = all => Narrator.AddTo(all, cues) });
        var run = await host.RunAsync(Narrator.PlanOf("report", "prices", "history"), until: "running");
        await using var tab = await Tab.OpenAsync(chromium, host);
        var page = tab.Page;
        var state = page.GetByTestId("live-text-state");
        await tab.GoAsync($"/runs/{run}/conversation");
        await page.GetByTestId("to-text").ClickAsync();

        cues.Send("prices", "Prices <b>rose</b>");
        cues.Send("history", "It began in 1990.");
        await ShowsAsync("prices", "Prices <b>rose</b>");
        await ShowsAsync("history", "It began in 1990.");
        cues.Send("history", Cues.Retry, "It began in 1989,\nin Geneva.");
        await ShowsAsync("history", "It began in 1989, in Geneva.");
        await Assertions.Expect(TextOf("history").Locator("header")).ToContainTextAsync("replaced");
        await Shots.TakeAsync(page, "live-text");
        await Axe.ShouldPassAsync(page, "live text");

        await page.ReloadAsync();
        await ShowsAsync("prices", "Prices <b>rose</b>");
        List<IPage> others = [await tab.Profile.NewPageAsync(), await tab.Profile.NewPageAsync()];
        foreach (var other in others)
            await other.GotoAsync(page.Url);
        await Assertions.Expect(state).ToHaveAttributeAsync("data-state", "displaced");
        foreach (var other in others)
            await other.CloseAsync();

        cues.Send("prices", " by 4 %.", Cues.Finish);
        cues.Send("history", Cues.Finish);
        await state.GetByRole(AriaRole.Button, new() { Name = "Reconnect" }).ClickAsync();
        await Assertions.Expect(state).ToHaveAttributeAsync("data-state", "ended");
        await ShowsAsync("prices", "Prices <b>rose</b> by 4 %.");
        await ShowsAsync("history", "It began in 1989, in Geneva.");
        await Assertions.Expect(page.GetByTestId("live-text")).ToHaveCountAsync(3);
        await tab.ShouldBeSoundAsync("live text");

        ILocator TextOf(string child) =>
            page.GetByTestId("live-text").Filter(new() { Has = page.Locator("h2", new() { HasText = child }) });
        Task ShowsAsync(string child, string text) => Assertions.Expect(TextOf(child).Locator("p")).ToHaveTextAsync(text);
    }
}
