using Coordination.Monitor.Browser.Tests.Driving;
using Coordination.Monitor.Browser.Tests.Hosts;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;

namespace Coordination.Monitor.Browser.Tests.Acting;

/// <summary>Work is paused where it is shown, every page says so, and any of them lets it go on.</summary>
[Trait("tier", "wide")]
public sealed class When_people_stop_work(Chromium chromium) : IAsyncLifetime
{
    private MonitorHost host = null!;
    private Tab tab = null!;

    private ILocator Line => tab.Page.GetByTestId("stopped");
    private ILocator Dialog => tab.Page.GetByTestId("stop-dialog");

    public async ValueTask InitializeAsync()
    {
        host = await MonitorHost.StartAsync();
        tab = await Tab.OpenAsync(chromium, host);
    }

    public async ValueTask DisposeAsync()
    {
        await tab.DisposeAsync();
        await host.DisposeAsync();
    }

    [Fact, Trait("req", "BKP-06")]
    public async Task An_agent_type_stands_still_until_somebody_lets_it_go_on()
    {
        await tab.GoAsync("/agents");
        await Assertions.Expect(Line).ToBeEmptyAsync();

        await tab.Page.GetByRole(AriaRole.Button, new PageGetByRoleOptions { Name = "Pause coder…" }).ClickAsync();
        await Dialog.GetByTestId("stop-note").FillAsync("<b>books</b> twice");
        await Axe.ShouldPassAsync(tab.Page, "stop dialog");
        await Shots.TakeAsync(tab.Page, "stop-dialog");
        await Dialog.GetByTestId("stop-submit").ClickAsync();
        await Assertions.Expect(Dialog).ToContainTextAsync("No call is in progress.");
        await Dialog.GetByText("Close", new LocatorGetByTextOptions { Exact = true }).ClickAsync();

        await tab.GoAsync("/timers");
        await Assertions.Expect(Line).ToContainTextAsync("Agent coder is paused by ann since");
        await Assertions.Expect(Line).ToContainTextAsync("<b>books</b> twice");
        foreach (var (width, colours) in new[] { (1440, ColorScheme.Light), (390, ColorScheme.Dark), (390, ColorScheme.Light) })
        {
            await tab.Page.SetViewportSizeAsync(width, 800);
            await tab.Page.EmulateMediaAsync(new PageEmulateMediaOptions { ColorScheme = colours });
            await tab.DrawnAsync();
            await Shots.TakeAsync(tab.Page, $"stopped-{width}-{colours}");
            await Axe.ShouldPassAsync(tab.Page, $"the line, {width} wide, {colours}");
            (await Layout.OverflowAsync(tab.Page)).ShouldBeNull();
        }

        await Line.GetByRole(AriaRole.Button, new LocatorGetByRoleOptions { Name = "Resume" }).ClickAsync();
        await Assertions.Expect(Line).ToBeEmptyAsync();
        (await host.GetAsync("stops")).Rows().ShouldBeEmpty();
        await tab.ShouldBeSoundAsync("stop");
    }

    [Fact, Trait("req", "BKP-06")]
    public async Task A_runs_tree_is_stopped_and_the_calls_that_had_begun_are_listed()
    {
        var run = await host.RunAsync(Seed.OneStep("pay", Do.Hang("INVOICE-7")));
        await host.UntilAsync($"runs/{run}/journal", page => page.Rows().Any());
        await tab.GoAsync($"/runs/{run}");

        foreach (var what in new[] { "run", "tree" })
        {
            await tab.Page.GetByTestId("stop").ClickAsync();
            await Dialog.GetByTestId($"stop-{what}").CheckAsync();
            await Dialog.GetByTestId("stop-submit").ClickAsync();
            await Assertions.Expect(Dialog.GetByTestId("calls")).ToContainTextAsync("mail@1");
            await Axe.ShouldPassAsync(tab.Page, "calls under way");
            await Shots.TakeAsync(tab.Page, $"calls-under-way-{what}");
            await Dialog.GetByText("Close", new LocatorGetByTextOptions { Exact = true }).ClickAsync();
        }

        await Assertions.Expect(Line).ToContainTextAsync("A run tree is paused by ann");
        await Line.GetByRole(AriaRole.Button, new LocatorGetByRoleOptions { Name = "1 more" }).ClickAsync();
        await Assertions.Expect(Line.GetByRole(AriaRole.Listitem)).ToContainTextAsync("Run ");
        await Axe.ShouldPassAsync(tab.Page, "several stops");
        await Shots.TakeAsync(tab.Page, "several-stops");
        await tab.ShouldBeSoundAsync("stops");
    }

    [Fact, Trait("req", "BKP-06")]
    public async Task A_name_that_nobody_has_is_doubted_in_the_answer()
    {
        await tab.GoAsync("/agents");

        await tab.Page.GetByTestId("stop").First.ClickAsync();
        await Dialog.GetByTestId("stop-owner").CheckAsync();
        await Dialog.GetByTestId("stop-name").FillAsync("<i>nobody</i>");
        await Dialog.GetByTestId("stop-submit").ClickAsync();

        await Assertions.Expect(Dialog.GetByTestId("stop-warning")).ToContainTextAsync("No agent type belongs to '<i>nobody</i>'");
        await Axe.ShouldPassAsync(tab.Page, "a doubted name");
    }

    [Fact, Trait("req", "BKP-06")]
    public async Task Whoever_only_looks_sees_the_line_without_the_button_and_hears_of_its_end()
    {
        var stops = host.Services.GetRequiredService<StopClient>();
        var stop = await stops.StopAsync(StopTarget.Everything, "ops");
        await using var viewer = await Tab.OpenAsync(chromium, host, new TabOptions(User: "eve", Roles: "viewer"));
        await viewer.GoAsync("/");
        var line = viewer.Page.GetByTestId("stopped");
        await Assertions.Expect(line).ToContainTextAsync("All work is paused by ops");
        await Assertions.Expect(line.GetByRole(AriaRole.Button)).ToHaveCountAsync(0);

        await stops.ResumeAsync(stop.Stop.Id, "ops");
        await Assertions.Expect(line).ToBeEmptyAsync();
        await viewer.ShouldBeSoundAsync("viewer");
    }
}
