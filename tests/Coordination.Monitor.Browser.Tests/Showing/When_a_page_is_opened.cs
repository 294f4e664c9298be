using Coordination.Monitor.Browser.Tests.Driving;
using Coordination.Monitor.Browser.Tests.Hosts;
using Microsoft.Playwright;

namespace Coordination.Monitor.Browser.Tests.Showing;

/// <summary>A route on a desktop or a phone, in the light or the dark theme: its heading and its content, a silent console, an unbroken policy, and no rule of accessibility broken.</summary>
public abstract class PageOpening(Chromium chromium, World world) : IAsyncLifetime
{
    private protected static readonly (int Width, bool Dark)[] Looks = [(1440, false), (390, true), (1440, true), (390, false)];

    private Seeded seeded = null!;
    private Tab tab = null!;

    public async ValueTask InitializeAsync()
    {
        seeded = await world.SeededAsync();
        tab = await Tab.OpenAsync(chromium, seeded.Host);
    }

    public async ValueTask DisposeAsync()
    {
        await tab.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    /// <summary>The routes take the looks in turn.</summary>
    private protected Task ShouldShowWhatItIsForAsync(string name) =>
        ShouldShowWhatItIsForAsync(name, [Looks[Places.All.ToList().IndexOf(Places.Of(name)) % Looks.Length]]);

    private protected async Task ShouldShowWhatItIsForAsync(string name, (int Width, bool Dark)[] looks)
    {
        var place = Places.Of(name);
        await tab.GoAsync(place.Route(seeded));

        await Assertions.Expect(tab.Page.Locator("main h1").First).ToContainTextAsync(place.Heading);
        await Assertions.Expect(tab.Page.Locator("main")).ToContainTextAsync(place.Shows);
        List<string> broken = [];
        foreach (var (width, dark) in looks)
        {
            var look = $"{width}-{(dark ? "dark" : "light")}";
            await tab.Page.SetViewportSizeAsync(width, 900);
            await tab.Page.EmulateMediaAsync(new PageEmulateMediaOptions { ColorScheme = dark ? ColorScheme.Dark : ColorScheme.Light });
            await tab.DrawnAsync();
            // A graph is laid out anew for a phone.
            await tab.SettleAsync();
            await Shots.TakeAsync(tab.Page, $"{name.Replace(": ", "-", StringComparison.Ordinal).Replace(' ', '-')}-{look}");
            var violations = (width, dark) == looks[0] ? await Axe.ViolationsAsync(tab.Page) : await Axe.ViolationsOfLookAsync(tab.Page);
            broken.AddRange(violations.Select(violation => $"{look}: {violation}"));
            if (await Layout.OverflowAsync(tab.Page) is { } cut)
                broken.Add($"{look}: {cut}");
        }
        await tab.Page.SetViewportSizeAsync(1024, 900);
        await tab.DrawnAsync();
        if (await Layout.OverflowAsync(tab.Page) is { } hidden)
            broken.Add($"1024: {hidden}");
        Assert.True(broken.Count == 0, string.Join("\n", broken));
        await tab.ShouldBeSoundAsync(name);
    }
}

[Trait("tier", "wide")]
public sealed class When_a_page_is_opened(Chromium chromium, World world) : PageOpening(chromium, world)
{
    [Theory, MemberData(nameof(Places.Others), MemberType = typeof(Places)), Trait("req", "OPS-01")]
    public Task It_shows_what_it_is_for(string name) => ShouldShowWhatItIsForAsync(name);
}

/// <summary>A class of their own, beside the others: tests of one class wait for each other.</summary>
[Trait("tier", "wide")]
public sealed class When_a_page_of_a_run_is_opened(Chromium chromium, World world) : PageOpening(chromium, world)
{
    [Theory, MemberData(nameof(Places.OfRuns), MemberType = typeof(Places)), Trait("req", "OPS-01")]
    public Task It_shows_what_it_is_for(string name) => ShouldShowWhatItIsForAsync(name);
}

[Trait("long", "overlap")]
public sealed class When_a_page_is_opened_in_every_look(Chromium chromium, World world) : PageOpening(chromium, world)
{
    [Theory, Trait("req", "OPS-01")]
    [MemberData(nameof(Places.Others), MemberType = typeof(Places))]
    [MemberData(nameof(Places.OfRuns), MemberType = typeof(Places))]
    public Task It_shows_what_it_is_for(string name) => ShouldShowWhatItIsForAsync(name, Looks);
}
