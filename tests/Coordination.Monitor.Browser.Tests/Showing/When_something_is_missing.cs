using System.Text.RegularExpressions;
using Coordination.Monitor.Browser.Tests.Driving;
using Coordination.Monitor.Browser.Tests.Hosts;
using Microsoft.Playwright;

namespace Coordination.Monitor.Browser.Tests.Showing;

/// <summary>Nothing there yet, no such thing, or a role that somebody lacks: the page says which, and what would help.</summary>
[Trait("tier", "wide")]
public sealed partial class When_something_is_missing(Chromium chromium, World world) : IAsyncLifetime
{
    private const string Nothing = "00000000-0000-7000-8000-000000000000";
    private static readonly string[] Lists =
    [
        "/",
        "/runs",
        "/consensus",
        "/consensus/voters",
        "/consensus/independence",
        "/effects",
        "/timers",
        "/dead-letters",
        "/dead-letters/all",
        "/agents",
        "/backends",
        "/registry",
        "/locks",
        "/records",
        "/schedules",
        "/spend",
        "/flow",
        "/operations",
        "/audit",
    ];
    private static readonly string[] Unknown =
    [
        $"/runs/{Nothing}",
        $"/runs/{Nothing}/graph",
        $"/consensus/{Nothing}",
        "/dead-letters/m/999999",
        $"/operations/{Nothing}",
        $"/m/{Nothing}",
        $"/runs/compare?a={Nothing}&b={Nothing}",
        "/agents/nobody",
        "/no/such/page",
    ];
    private Seeded seeded = null!;

    public async ValueTask InitializeAsync() => seeded = await world.SeededAsync();

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact, Trait("req", "OPS-01")]
    public async Task A_fresh_database_says_what_will_appear()
    {
        await using var host = await MonitorHost.StartAsync(new MonitorHostOptions(WithAgents: false));
        await using var tab = await Tab.OpenAsync(chromium, host);
        foreach (var route in Lists)
        {
            await tab.TurnToAsync(route);
            await Assertions.Expect(tab.Page.Locator("main")).ToContainTextAsync(Empty, new() { UseInnerText = true, IgnoreCase = true });
            await Axe.ShouldPassAsync(tab.Page, route);
            await Shots.TakeAsync(tab.Page, $"empty{route.Replace('/', '-')}");
        }
        await tab.ShouldBeSoundAsync("an empty monitor");
    }

    [GeneratedRegex("no .* yet|nothing|is empty|no timer|no dead letters|no open dead letters|no agent", RegexOptions.IgnoreCase, 1_000)]
    private static partial Regex Empty { get; }

    [GeneratedRegex("no such|is known|There is no|not registered|does not exist|has this id", RegexOptions.IgnoreCase, 1_000)]
    private static partial Regex Missing { get; }

    [Fact, Trait("req", "OPS-01")]
    public async Task What_does_not_exist_is_said_to_be_missing()
    {
        await using var tab = await Tab.OpenAsync(chromium, seeded.Host);
        tab.Expected.Add("404");
        foreach (var route in Unknown)
        {
            await tab.TurnToAsync(route);
            await Assertions.Expect(tab.Page.Locator("main")).ToContainTextAsync(Missing);
            await Axe.ShouldPassAsync(tab.Page, route);
        }
        await tab.ShouldBeSoundAsync("routes to nothing");
    }

    [Fact, Trait("req", "OPS-01")]
    public async Task A_viewer_reads_everything_but_contents_and_every_button_says_which_role_it_needs()
    {
        await using var tab = await Tab.OpenAsync(chromium, seeded.Host, new TabOptions(User: "vic", Roles: "viewer"));

        await tab.GoAsync($"/runs/{seeded.Failed}/payloads");
        await Assertions.Expect(tab.Page.GetByTestId("payloads-locked")).ToContainTextAsync("payload-reader");
        await Axe.ShouldPassAsync(tab.Page, "locked payloads");

        await tab.TurnToAsync($"/dead-letters/m/{seeded.Letter}");
        await Assertions.Expect(tab.Page.GetByText("The body is hidden")).ToBeVisibleAsync();
        foreach (var kind in new[] { "dead-letter.retry", "dead-letter.edit", "dead-letter.discard" })
            await ShouldBeLockedAsync(tab, $"action-{kind}");
        await Axe.ShouldPassAsync(tab.Page, "locked letter");

        await tab.TurnToAsync($"/consensus/{seeded.OpenBallot}");
        await ShouldBeLockedAsync(tab, "answer-submit");
        await Axe.ShouldPassAsync(tab.Page, "locked ballot");

        await tab.TurnToAsync("/timers");
        await tab.Page.GetByTestId("timers").First.GetByRole(AriaRole.Button).First.ClickAsync();
        await ShouldBeLockedAsync(tab, "action-timer.move");
        await tab.TurnToAsync($"/runs/{seeded.Asking}");
        await ShouldBeLockedAsync(tab, "action-run.cancel");
        await ShouldBeLockedAsync(tab, "action-run.answer");
        await tab.TurnToAsync("/dead-letters");
        await ShouldBeLockedAsync(tab, "action-dead-letter.discard");
        await Shots.TakeAsync(tab.Page, "forbidden-dead-letters");
        await tab.ShouldBeSoundAsync("a viewer");
    }

    [Fact, Trait("req", "OPS-01")]
    public async Task Whoever_has_no_role_is_told_which_one_is_missing()
    {
        await using var tab = await Tab.OpenAsync(chromium, seeded.Host, new TabOptions(User: "nemo", Roles: ""));
        tab.Expected.Add("403");
        foreach (var route in new[] { "/", "/runs", $"/runs/{seeded.Failed}", "/consensus", "/dead-letters", "/audit" })
        {
            await tab.TurnToAsync(route);
            await Assertions.Expect(tab.Page.GetByTestId("forbidden").First).ToContainTextAsync("viewer");
            await Axe.ShouldPassAsync(tab.Page, route);
        }
        await Shots.TakeAsync(tab.Page, "forbidden");
        await tab.ShouldBeSoundAsync("nobody");
    }

    private static async Task ShouldBeLockedAsync(Tab tab, string testId)
    {
        var button = tab.Page.GetByTestId(testId).First;
        await Assertions.Expect(button).ToHaveAttributeAsync("aria-disabled", "true");
        await Assertions.Expect(button).ToHaveAccessibleDescriptionAsync(new Regex("role", RegexOptions.None, TimeSpan.FromSeconds(1)));
        await button.ClickAsync(new LocatorClickOptions { Force = true });
        await Assertions.Expect(tab.Page.Locator("dialog[open]")).ToHaveCountAsync(0);
    }
}
