using Coordination.Monitor.Browser.Tests.Driving;
using Coordination.Monitor.Browser.Tests.Hosts;
using Coordination.Testing;
using Microsoft.Playwright;

namespace Coordination.Monitor.Browser.Tests.Showing;

/// <summary>What a page cannot read is said in its place, with a way to try again; what was read before stays, and is marked.</summary>
[Trait("tier", "wide")]
public sealed class When_a_page_cannot_be_read(Chromium chromium, World world) : IAsyncLifetime
{
    private Seeded seeded = null!;

    // All pages show an error with the same component. The ordinary run takes one page of each layout.
    private static readonly string[] Samples = ["overview", "runs", "a run: timeline", "an open ballot", "dead letters", "an agent"];

    public static TheoryData<string> Some => [.. Samples];

    // The views of a run fail as one while the run cannot be read. Settings reads nothing.
    public static IEnumerable<TheoryDataRow<string>> Names =>
        Places
            .All.Select(place => place.Name)
            .Where(name => name is "a run: timeline" or "a run: graph" || !name.StartsWith("a run", StringComparison.Ordinal))
            .Where(name => name != "settings" && !Samples.Contains(name))
            .Select(name => new TheoryDataRow<string>(name));

    public async ValueTask InitializeAsync() => seeded = await world.SeededAsync();

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Theory, MemberData(nameof(Names)), Trait("req", "OPS-01"), Trait("long", "overlap")]
    public Task Every_other_page_says_so_too(string name) => An_error_says_what_failed_with_its_trace_and_can_be_tried_again(name);

    [Theory, MemberData(nameof(Some)), Trait("req", "OPS-01")]
    public async Task An_error_says_what_failed_with_its_trace_and_can_be_tried_again(string name)
    {
        await using var tab = await Tab.OpenAsync(chromium, seeded.Host);
        tab.Expected.Add("503");
        var broken = true;
        await tab.Page.RouteAsync(
            IsOtherThanMe,
            async route =>
            {
                if (broken)
                    await route.FulfillAsync(Unavailable);
                else
                    await route.ContinueAsync();
            }
        );
        await tab.GoAsync(Places.Of(name).Route(seeded));

        var panel = tab.Page.GetByTestId("error").First;
        await Assertions.Expect(panel).ToContainTextAsync("The database does not answer");
        await Assertions.Expect(panel).ToContainTextAsync("4bf92f35");
        // What says so is the same on every page.
        if (name is "overview" or "a run: timeline")
            await Axe.ShouldPassAsync(tab.Page, name);
        broken = false;
        // There may be two of them; and a change that is told meanwhile reads again by itself.
        await Eventually.Until(
            async () =>
            {
                if (await tab.Page.GetByTestId("error").CountAsync() == 0)
                    return true;
                await panel.GetByRole(AriaRole.Button, new() { Name = "Try again" }).ClickAsync(new() { Timeout = 1_000 });
                return false;
            },
            Tab.MaxWait,
            $"{name} without an error"
        );
        await Assertions.Expect(tab.Page.Locator("main")).ToContainTextAsync(Places.Of(name).Shows);
        await tab.ShouldBeSoundAsync(name);
    }

    [Theory, Trait("req", "OPS-01")]
    [InlineData("overview")]
    [InlineData("consensus")]
    [InlineData("dead letters")]
    [InlineData("a run: timeline")]
    [InlineData("agents")]
    public async Task Old_data_is_kept_and_marked(string name)
    {
        await using var tab = await Tab.OpenAsync(chromium, seeded.Host);
        var place = Places.Of(name);
        await tab.GoAsync(place.Route(seeded));
        tab.Expected.Add("503");
        var broken = true;
        await tab.Page.RouteAsync(
            IsOtherThanMe,
            async route =>
            {
                if (broken)
                    await route.FulfillAsync(Unavailable);
                else
                    await route.ContinueAsync();
            }
        );
        // Another page and back: what is older than two seconds is read again, and the reading fails.
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Signed in as" }).ClickAsync();
        await tab.Page.GetByRole(AriaRole.Link, new() { Name = "Settings" }).ClickAsync();
        await tab.WaitAsync(TimeSpan.FromSeconds(2.1));
        await tab.Page.GoBackAsync();

        var mark = tab.Page.GetByTestId("stale").First;
        await Assertions.Expect(mark).ToContainTextAsync("Shown as of");
        await Assertions.Expect(tab.Page.Locator("main")).ToContainTextAsync(place.Shows);
        await Axe.ShouldPassAsync(tab.Page, name);
        await Shots.TakeAsync(tab.Page, $"stale-{name.Replace(": ", "-", StringComparison.Ordinal).Replace(' ', '-')}");
        // At once, and not with the next try of its own, which is ten seconds after the last and mends the page.
        await tab.Page.RunAndWaitForResponseAsync(
            () => mark.GetByRole(AriaRole.Button, new LocatorGetByRoleOptions { Name = "Retry now" }).ClickAsync(),
            answer => IsOtherThanMe(answer.Url),
            new PageRunAndWaitForResponseOptions { Timeout = 8_000 }
        );
        broken = false;
        await Assertions
            .Expect(tab.Page.GetByTestId("stale"))
            .ToHaveCountAsync(0, new LocatorAssertionsToHaveCountOptions { Timeout = 15_000 });
        await tab.ShouldBeSoundAsync(name);
    }

    private static RouteFulfillOptions Unavailable =>
        new()
        {
            Status = 503,
            ContentType = "application/problem+json",
            Body = """
                {"type":"about:blank","title":"The database does not answer","status":503,"detail":"connection refused","traceId":"4bf92f3577b34da6a3ce929d0e0e4736","code":null,"missingRole":null}
                """,
        };

    private static bool IsOtherThanMe(string url) =>
        url.Contains("/api/v1/", StringComparison.Ordinal)
        && !url.EndsWith("/me", StringComparison.Ordinal)
        && !url.Contains("/events?topics", StringComparison.Ordinal);
}
