using System.Diagnostics.CodeAnalysis;
using Microsoft.Playwright;

namespace Coordination.Monitor.Browser.Tests.Driving;

/// <summary>The one browser of all tests: the system's Chromium, started with the first page that is asked for. No two tests share a profile at a time.</summary>
public sealed class Chromium : IAsyncDisposable
{
    private static readonly string[] Arguments =
    [
        "--no-sandbox",
        "--disable-gpu",
        "--disable-quic",
        "--no-first-run",
        "--disable-background-networking",
        "--disable-component-update",
        "--disable-sync",
        "--renderer-process-limit=1",
        // A page lives for seconds here: too short to earn back optimised code, small heaps, or messages between processes.
        // Its bytecode stays for the next page, which runs the same scripts.
        "--js-flags=--max-opt=1 --min-semi-space-size=32 --initial-old-space-size=512 --no-flush-bytecode",
        "--in-process-gpu",
        // At this level of RenderDocument, a navigation keeps the tab's frame and compositor.
        "--enable-features=NetworkServiceInProcess2,RenderDocument:level/crashed-frame",
    ];

    private readonly SemaphoreSlim gate = new(1, 1);
    private IPlaywright? driver;
    private IBrowser? browser;

    internal IdleTabs Idle { get; } = new();

    /// <summary>A profile: what cookies, preferences and the live connection are shared in.</summary>
    internal async Task<IBrowserContext> ProfileAsync(BrowserNewContextOptions options)
    {
        var profile = await (await StartedAsync()).NewContextAsync(options);
        await Axe.InstallAsync(profile);
        return profile;
    }

    /// <summary>For what a profile cannot do: workers shared by several windows.</summary>
    internal async Task<IBrowser> StartedAsync()
    {
        await gate.WaitAsync(TestContext.Current.CancellationToken);
        try
        {
            if (browser is { IsConnected: true })
                return browser;
            // One that was ended from outside takes the tests that used it with it, and no others.
            driver?.Dispose();
            return browser = await StartAsync();
        }
        finally
        {
            gate.Release();
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (browser is not null)
            await browser.DisposeAsync();
        driver?.Dispose();
        gate.Dispose();
    }

    private async Task<IBrowser> StartAsync()
    {
        var program =
            Environment.GetEnvironmentVariable("COORDINATION_CHROMIUM")
            ?? OnPath("chromium-headless-shell")
            ?? OnPath("chromium")
            ?? "/usr/bin/chromium";
        File.Exists(program).ShouldBeTrue($"There is no Chromium at {program}: install it, or name it in COORDINATION_CHROMIUM.");
        OnPath("node").ShouldNotBeNull("Node.js 26 or later drives the browser, and there is no node on the PATH.");
        // The package's own Node is not copied.
        Environment.SetEnvironmentVariable("PLAYWRIGHT_NODEJS_PATH", OnPath("node"));
        var patch = Path.Combine(AppContext.BaseDirectory, "Driving", "patch-driver.cjs").Replace('\\', '/');
        Environment.SetEnvironmentVariable("NODE_OPTIONS", $"--require \"{patch}\"");
        // Machines that run tests are busy; nothing is made slower by it that is right.
        Assertions.SetDefaultExpectTimeout((float)Tab.MaxWait.TotalMilliseconds);
        driver = await Playwright.CreateAsync();
        var started = await driver.Chromium.LaunchAsync(
            new BrowserTypeLaunchOptions
            {
                ExecutablePath = program,
                Args = Arguments,
                Headless = true,
            }
        );
        await StepBackAsync(started);
        return started;
    }

    /// <summary>
    /// Where Linux shares the processors out by session, a browser gets as much as all other tests together, since it has a session of its own: it is content
    /// with a quarter.
    /// </summary>
    private static async Task StepBackAsync(IBrowser browser)
    {
        var processes = await (await browser.NewBrowserCDPSessionAsync()).SendAsync("SystemInfo.getProcessInfo");
        foreach (var process in processes!.Value.GetProperty("processInfo").EnumerateArray())
        {
            var group = $"/proc/{process.GetProperty("id")}/autogroup";
            if (process.GetProperty("type").GetString() == "browser" && File.Exists(group))
                await File.WriteAllTextAsync(group, "5");
        }
    }

    [SuppressMessage("Performance", "CA1859", Justification = "Null when it is not there.")]
    private static string? OnPath(string program) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
            .Select(folder => Path.Combine(folder, program))
            .FirstOrDefault(File.Exists);
}
