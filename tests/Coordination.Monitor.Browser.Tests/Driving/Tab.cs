using System.Collections.Concurrent;
using System.Diagnostics;
using Coordination.Monitor.Browser.Tests.Hosts;
using Coordination.Testing;
using Microsoft.Playwright;

namespace Coordination.Monitor.Browser.Tests.Driving;

/// <summary>
/// A page in a profile that no other test uses at the time, watched: whatever the console complains of, requests that fail, violations of the content security policy, scripts that ran where
/// none may and requests to other origins are kept in <see cref="Faults"/>, and closing it fails the test if there are any.
/// </summary>
internal sealed class Tab : IAsyncDisposable
{
    // Polls inside the page: a round trip through the driver costs far more than the check.
    private const string StaysReady = """
        async quiet => {
          const isReady = () => [...document.querySelectorAll('main h1')].some(heading => heading.checkVisibility()) && !document.querySelector('main [role=status][aria-label]')
          for (const until = performance.now() + quiet; isReady(); await new Promise(next => setTimeout(next, 25)))
            if (performance.now() > until) return true
          return false
        }
        """;

    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    // Longer than the page waits before it says that it is loading.
    private static readonly TimeSpan Quiet = TimeSpan.FromMilliseconds(200);

    // The page gives a request up after ten seconds.
    private static readonly TimeSpan GivenUp = TimeSpan.FromSeconds(11);
    private ConcurrentQueue<string> faults = new();
    private readonly ConcurrentDictionary<IRequest, long> underWay = new();
    private int requests;

    private readonly IdleTabs idle;

    private Tab(IdleTabs idle, IBrowserContext profile, IPage page, MonitorHost host) =>
        (this.idle, Profile, Page, Host) = (idle, profile, page, host);

    public IPage Page { get; }
    public MonitorHost Host { get; private set; }
    public IBrowserContext Profile { get; }

    /// <summary>What went wrong so far, except for what the test expects and what the machine did.</summary>
    public IReadOnlyList<string> Faults =>
        [.. faults.Where(fault => !Expected.Concat(OfTheMachine).Any(word => fault.Contains(word, StringComparison.Ordinal)))];

    // It got or lost a network, for example of a container, and the browser broke off whatever was under way. The page fetches its parts again by itself.
    private IEnumerable<string> OfTheMachine =>
        HasNetworkChanged() ? ["ERR_NETWORK_CHANGED", "This part of the page could not be fetched"] : [];

    /// <summary>Parts of faults that belong to what is tested, for example <c>503</c>.</summary>
    public IList<string> Expected { get; } = [];

    public static async Task<Tab> OpenAsync(Chromium chromium, MonitorHost host, TabOptions? options = null)
    {
        options ??= new TabOptions();
        var tab = chromium.Idle.Take() ?? await NewAsync(chromium, host);
        tab.Host = host;
        await tab.Page.SetViewportSizeAsync(options.Width, options.Height);
        await tab.Page.EmulateMediaAsync(
            new PageEmulateMediaOptions
            {
                ColorScheme = options.Colours,
                ReducedMotion = options.ReducedMotion ? ReducedMotion.Reduce : ReducedMotion.NoPreference,
                ForcedColors = options.ForcedColors ? ForcedColors.Active : ForcedColors.None,
            }
        );
        await tab.Profile.AddCookiesAsync([
            new Cookie
            {
                Name = "who",
                Value = SignIn.Cookie(options.User, options.Roles),
                Url = host.Address.GetLeftPart(UriPartial.Authority),
            },
        ]);
        return tab;
    }

    private static async Task<Tab> NewAsync(Chromium chromium, MonitorHost host)
    {
        var usual = new TabOptions();
        var profile = await chromium.ProfileAsync(
            new BrowserNewContextOptions
            {
                ViewportSize = new ViewportSize { Width = usual.Width, Height = usual.Height },
                Locale = "en-GB",
                TimezoneId = "Europe/Berlin",
            }
        );
        profile.SetDefaultTimeout((float)MaxWait.TotalMilliseconds);
        // Scripts that are put in before the page's own are not the page's: the policy holds for everything else.
        await profile.AddInitScriptAsync(
            "globalThis.__violations = []; document.addEventListener('securitypolicyviolation', event => globalThis.__violations.push(`${event.violatedDirective} ${event.blockedURI}`))"
        );
        var tab = new Tab(chromium.Idle, profile, await profile.NewPageAsync(), host);
        tab.Watch(tab.Page);
        return tab;
    }

    /// <summary>Opens a route cold and waits until it has settled.</summary>
    public async Task GoAsync(string route)
    {
        for (var times = 1; ; times++)
        {
            string[] before = [.. faults];
            try
            {
                await Page.GotoAsync(At(route), new PageGotoOptions { WaitUntil = WaitUntilState.DOMContentLoaded });
                await SettleAsync();
                if (times == 3 || !HasNetworkChanged())
                    return;
            }
            catch (Exception failed) when (times < 3 && failed is TimeoutException or PlaywrightException && HasNetworkChanged())
            {
                // The whole page may have been broken off.
            }
            faults = new ConcurrentQueue<string>(before);
        }
    }

    /// <summary>
    /// Goes on to a route as a link on the page leads there, and waits until it has settled. The page's scripts are not read again, which takes longer than most pages.
    /// </summary>
    public async Task TurnToAsync(string route)
    {
        if (!await Page.EvaluateAsync<bool>("() => !!document.querySelector('main h1')"))
        {
            await GoAsync(route);
            return;
        }
        await Page.EvaluateAsync("to => history.pushState(null, '', to)", At(route));
        await SettleAsync();
    }

    private bool HasNetworkChanged() => faults.Any(fault => fault.Contains("ERR_NETWORK_CHANGED", StringComparison.Ordinal));

    public string At(string route) => new Uri(Host.Address, route.TrimStart('/')).ToString();

    /// <summary>The route the page is at, with its query.</summary>
    public string Route => Page.Url[(Host.Address.ToString().Length - 1)..];

    /// <summary>Until the page has gone on to a route that begins so; if it does not, what is on it instead.</summary>
    public async Task ShouldComeToAsync(string route)
    {
        try
        {
            await Eventually.Until(() => Route.StartsWith(route, StringComparison.Ordinal), MaxWait, $"the page to come to {route}");
        }
        catch (TimeoutException late)
        {
            var shown = await Page.EvaluateAsync<string>("() => (document.querySelector('dialog[open]') ?? document.body).innerText");
            throw new TimeoutException($"{late.Message} It is at {Route} and shows:\n{shown}\n{string.Join("\n", Faults)}", late);
        }
    }

    /// <summary>Until a heading is seen (that of the page before stays, hidden, while the next is fetched), nothing is being loaded, and nothing is asked for.</summary>
    public async Task SettleAsync()
    {
        try
        {
            await Eventually.Until(
                async () =>
                {
                    var before = Volatile.Read(ref requests);
                    return !underWay.Values.Any(since => Stopwatch.GetElapsedTime(since) < GivenUp)
                        && await Page.EvaluateAsync<bool>(StaysReady, Quiet.TotalMilliseconds)
                        && Volatile.Read(ref requests) == before;
                },
                MaxWait,
                $"{Route} to settle"
            );
        }
        catch (TimeoutException late)
        {
            var open = string.Join(", ", underWay.Keys.Select(request => request.Url));
            throw new TimeoutException($"{late.Message} Under way: {open}. {string.Join("\n", Faults)}", late);
        }
    }

    /// <summary>Until a change of the window is drawn.</summary>
    public async Task DrawnAsync() =>
        await Page.EvaluateAsync("() => new Promise(done => requestAnimationFrame(() => requestAnimationFrame(() => done(null))))");

    /// <summary>For what the page itself waits for, by its own clock.</summary>
    public async Task WaitAsync(TimeSpan time)
    {
        var until = await Page.EvaluateAsync<double>("() => performance.now()") + time.TotalMilliseconds;
        await Page.WaitForFunctionAsync("until => performance.now() > until", until);
    }

    public Task<string> HeadingAsync() => Page.Locator("main h1").First.InnerTextAsync();

    public async Task ShouldBeSoundAsync(string where)
    {
        foreach (var violation in await Page.EvaluateAsync<string[]>("() => globalThis.__violations ?? []"))
            faults.Enqueue($"content security policy: {violation}");
        Assert.True(Faults.Count == 0, $"{where}:\n{string.Join("\n", Faults)}");
    }

    /// <summary>The next test goes on with this tab, as new; where it cannot be made so, it is closed.</summary>
    public async ValueTask DisposeAsync()
    {
        if (await IsAsNewAsync())
            idle.Add(this);
        else
            await Profile.DisposeAsync();
    }

    private async Task<bool> IsAsNewAsync()
    {
        if (Profile.Pages.Count != 1)
            return false;
        try
        {
            await Page.UnrouteAllAsync(new PageUnrouteAllOptions { Behavior = UnrouteBehavior.IgnoreErrors });
            await Profile.UnrouteAllAsync(new BrowserContextUnrouteAllOptions { Behavior = UnrouteBehavior.IgnoreErrors });
            await Page.EvaluateAsync("() => localStorage.clear()");
            // Of the same site: any other would take a process of its own.
            await Page.GotoAsync(new Uri(Host.Address, MonitorHost.Resting).ToString());
            await Profile.ClearCookiesAsync();
        }
        catch (Exception failed) when (failed is PlaywrightException or TimeoutException)
        {
            return false;
        }
        Expected.Clear();
        underWay.Clear();
        faults = new ConcurrentQueue<string>();
        return true;
    }

    private void Watch(IPage page)
    {
        page.Console += (_, message) =>
        {
            if (message.Type is "error" or "warning")
                faults.Enqueue($"console {message.Type}: {message.Text}");
        };
        page.PageError += (_, error) => faults.Enqueue($"uncaught: {error}");
        page.Dialog += async (_, dialog) =>
        {
            faults.Enqueue($"a dialog was opened: {dialog.Message}");
            await dialog.DismissAsync();
        };
        page.Request += (_, request) =>
        {
            // The end of a shared worker's script is told to nobody.
            if (!request.Url.Contains("/assets/worker-", StringComparison.Ordinal))
            {
                underWay.TryAdd(request, Stopwatch.GetTimestamp());
                Interlocked.Increment(ref requests);
            }
            if (!IsOurs(request.Url))
                faults.Enqueue($"request to another origin: {request.Url}");
        };
        page.RequestFinished += (_, request) => Forget(request);
        page.RequestFailed += (_, request) =>
        {
            Forget(request);
            // What a navigation or a newer request makes useless is given up, and that is no fault.
            if (request.Failure != "net::ERR_ABORTED")
                faults.Enqueue($"request failed: {request.Url} {request.Failure}");
        };
        page.Response += (_, response) =>
        {
            // Nobody tells what became of the requests of a page that is left.
            if (response.Request.IsNavigationRequest)
                underWay.Clear();
            if (response.Status >= 400)
                faults.Enqueue($"answered {response.Status}: {response.Url}");
        };
    }

    private void Forget(IRequest request) => underWay.TryRemove(request, out _);

    private bool IsOurs(string url) =>
        url.StartsWith(Host.Address.GetLeftPart(UriPartial.Authority), StringComparison.Ordinal)
        || url.StartsWith("data:image/", StringComparison.Ordinal)
        || url.StartsWith("blob:", StringComparison.Ordinal)
        || url == "about:blank";
}

internal sealed record TabOptions(
    int Width = 1440,
    int Height = 900,
    bool Dark = false,
    string User = "ann",
    string Roles = MonitorHost.Everything,
    bool ReducedMotion = false,
    bool ForcedColors = false
)
{
    public ColorScheme Colours => Dark ? ColorScheme.Dark : ColorScheme.Light;
}
