using Coordination.Monitor.Browser.Tests.Driving;
using Coordination.Monitor.Browser.Tests.Hosts;
using Microsoft.Playwright;

namespace Coordination.Monitor.Browser.Tests.Showing;

/// <summary>Menus, dialogs and the texts that stand for drawings.</summary>
[Trait("tier", "wide")]
public sealed class When_something_is_opened_on_a_page(Chromium chromium, World world)
{
    [Fact, Trait("req", "OPS-01")]
    public async Task Every_drawing_can_be_read_as_text()
    {
        var seeded = await world.SeededAsync();
        await using var tab = await Tab.OpenAsync(chromium, seeded.Host);
        foreach (
            var (route, says) in new[]
            {
                ($"/runs/{seeded.Failed}", "compensate read"),
                ($"/runs/{seeded.Failed}/graph", "review"),
                ($"/runs/{seeded.Failed}/messages", "step.compensate.v1"),
                ($"/runs/{seeded.Voting}/votes", "careful"),
                ($"/consensus/{seeded.DecidedBallot}", "yes"),
                ("/agents/coder?span=day", "Queue time, p50 / p95"),
            }
        )
        {
            await tab.TurnToAsync(route);
            var twin = tab.Page.GetByTestId("twin").First;
            // One choice for all drawings: from the second on it is made.
            if (await twin.CountAsync() > 0 && await twin.GetAttributeAsync("aria-pressed") == "false")
                await twin.ClickAsync();
            await tab.SettleAsync();
            await Assertions.Expect(tab.Page.Locator("main table, main ul, main ol").First).ToBeVisibleAsync();
            await Assertions.Expect(tab.Page.Locator("main")).ToContainTextAsync(says);
            (await tab.Page.Locator("main canvas, main [data-testid=graph]").CountAsync()).ShouldBe(0, route);
            await Axe.ShouldPassAsync(tab.Page, $"{route} as text");
        }
        await tab.ShouldBeSoundAsync("drawings as text");
    }

    [Theory, Trait("req", "OPS-01")]
    [InlineData(1440, false)]
    [InlineData(390, true)]
    public async Task A_step_tells_what_it_was_given_did_and_answered(int width, bool dark)
    {
        var seeded = await world.SeededAsync();
        await using var tab = await Tab.OpenAsync(chromium, seeded.Host, new TabOptions(Width: width, Dark: dark));
        await tab.GoAsync($"/runs/{seeded.Failed}");

        await tab.Page.GetByTestId("timeline").GetByRole(AriaRole.Button, new() { Name = "read", Exact = true }).ClickAsync();
        var panel = tab.Page.GetByTestId("bar-detail");
        await Assertions.Expect(panel.GetByTestId("step-calls")).ToContainTextAsync("mail@1");
        await Assertions.Expect(panel).ToContainTextAsync("Worker");
        (await panel.InnerTextAsync()).ShouldNotContain("\"do\"", customMessage: "nobody has asked for what was said");
        await panel.GetByTestId("show-contents").ClickAsync();
        await Assertions.Expect(panel).ToContainTextAsync("\"do\": \"effect\"");
        await Assertions.Expect(panel.GetByTestId("step-calls")).ToContainTextAsync("\"order\": \"merge patch #812\"");
        await Axe.ShouldPassAsync(tab.Page, $"a step at {width}");
        await Shots.TakeAsync(tab.Page, $"a-step-{width}");
        (await Layout.OverflowAsync(tab.Page)).ShouldBeNull();

        await panel.GetByRole(AriaRole.Button, new() { Name = "Close the step" }).ClickAsync();
        await Assertions.Expect(panel).ToHaveCountAsync(0);
        await tab.ShouldBeSoundAsync("a step");
    }

    [Fact, Trait("req", "OPS-01")]
    public async Task Menus_and_the_help_follow_the_rules_and_close_again()
    {
        var seeded = await world.SeededAsync();
        await using var tab = await Tab.OpenAsync(chromium, seeded.Host);
        await tab.GoAsync("/runs");
        foreach (var name in new[] { "Export", "Columns", "Signed in as ann" })
        {
            var button = tab.Page.GetByRole(AriaRole.Button, new() { Name = name });
            await button.ClickAsync();
            await Assertions.Expect(tab.Page.Locator("[popover]:popover-open")).ToBeVisibleAsync();
            await Axe.ShouldPassAsync(tab.Page, $"the menu {name}");
            await tab.Page.Keyboard.PressAsync("Escape");
            await Assertions.Expect(tab.Page.Locator("[popover]:popover-open")).ToHaveCountAsync(0);
        }
        await tab.Page.Keyboard.PressAsync("?");
        await Assertions.Expect(tab.Page.Locator("dialog[open]")).ToBeVisibleAsync();
        await Axe.ShouldPassAsync(tab.Page, "the help");
        await tab.Page.Keyboard.PressAsync("Escape");
        await Assertions.Expect(tab.Page.Locator("dialog[open]")).ToHaveCountAsync(0);

        // Single keys can be switched off: then they are letters again.
        await tab.GoAsync("/settings");
        await tab
            .Page.GetByRole(AriaRole.Group, new() { Name = "Single-key shortcuts" })
            .GetByText("Off", new() { Exact = true })
            .ClickAsync();
        await tab.Page.Keyboard.PressAsync("?");
        await tab.Page.Keyboard.PressAsync("g");
        await tab.Page.Keyboard.PressAsync("r");
        await Assertions.Expect(tab.Page.Locator("dialog[open]")).ToHaveCountAsync(0);
        tab.Route.ShouldBe("/settings");
        await tab.ShouldBeSoundAsync("menus");
    }
}
