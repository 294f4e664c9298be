using System.Collections.Concurrent;
using Coordination.EndToEnd.Tests;
using Coordination.Monitor.Browser.Tests.Driving;
using Coordination.Testing;
using Coordination.Testing.Providers;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Coordination.Monitor.Browser.Tests.Samples;

/// <summary>The sample's own processes and its own page, as a user runs them.</summary>
[Trait("tier", "wide")]
public sealed class The_research_sample(Chromium chromium) : IAsyncDisposable
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(120);
    private static readonly CancellationToken Token = CancellationToken.None;

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-research-");
    private readonly List<SampleProcess> processes = [];
    private IBrowserContext? profile;

    [Fact, Trait("needs", "servers")]
    public async Task Shows_text_once_across_a_reload_and_a_killed_worker_and_publishes_the_corrected_report()
    {
        // The provider sends a word of a draft only when the test allows it.
        using var words = new SemaphoreSlim(3);
        var drafts = new ConcurrentQueue<string>(["Tides are <b>free</b> and never seen", "Tides are regular and costly"]);
        await using var provider = ScriptedProvider.Start(request =>
            request.ResponseSchemaName == "Outline" ? Reply.Text("""{"questions":["Why?","How?"]}""")
            : request.ResponseSchemaName == "Review" ? Reply.Text("""{"publish":true,"reason":"Sound."}""")
            : request.UserTexts is [var question] ? Reply.Text($"Found: {question[^4..]}")
            : drafts.TryDequeue(out var draft) ? Reply.Text(draft) with { BeforeWord = (_, token) => words.WaitAsync(token) }
            : Reply.Text($"Corrected: {request.UserTexts[^1].Split(": ")[^1]}")
        );
        var broker = await (await TestServers.Rabbit(Token)).NewVirtualHostAsync(Token);
        var database = await (await TestServers.Postgres(Token)).NewInstallationAsync(Token);
        string[] servers = ["--broker", $"{broker}", "--database", database];
        string[] asWorker = [.. servers, "--endpoint", provider.Endpoint.ToString(), "--workers:LeaseTtl", "00:00:05"];
        var (worker, _) = await StartAsync(asWorker);
        var page = await ResearchAsync([.. servers, "--agents", "false"]);
        var texts = page.Locator("#texts p");

        await Expect(texts).ToHaveCountAsync(3);
        await Expect(texts.Last).ToHaveTextAsync("Tides are <b>free</b>");

        await page.ReloadAsync();
        words.Release();
        await Expect(texts.Last).ToHaveTextAsync("Tides are <b>free</b> and");

        worker.Kill();
        await StartAsync(asWorker);
        await Eventually.Until(() => drafts.IsEmpty, MaxWait, "the next worker to repeat the call", Token);
        words.Release(4);
        await Expect(texts.Last).ToHaveTextAsync("Tides are regular and");

        await CorrectAsync(page, "mention Brittany");
        words.Release();
        await Expect(page.Locator("#question")).ToContainTextAsync("Corrected: mention Brittany");
        await page.Locator("#approve").ClickAsync();
        await Expect(page.Locator("#state")).ToContainTextAsync("ended: completed");
        await Expect(page.Locator("#correct")).ToBeHiddenAsync();

        var report = folder.GetFiles("report-*.md").ShouldHaveSingleItem();
        (await File.ReadAllTextAsync(report.FullName, Token)).ShouldBe("Corrected: mention Brittany");
        string[] shown = ["Found: Why?", "Found: How?", "Tides are regular and costly", "Corrected: mention Brittany", report.Name];
        (await texts.AllTextContentsAsync()).ShouldBe(shown, ignoreOrder: true);
        await page.ReloadAsync();
        await Expect(texts).ToHaveCountAsync(shown.Length);
        (await texts.AllTextContentsAsync()).ShouldBe(shown, ignoreOrder: true);
        // The outline, two findings, the interrupted draft and two whole ones.
        provider.Requests.Count(request => request.ResponseSchemaName is not ("Review" or "Readiness")).ShouldBe(6);
    }

    [Fact]
    public async Task Runs_without_servers_on_the_scripted_model_and_revises_a_draft_that_a_person_corrects()
    {
        var page = await ResearchAsync([]);

        await Expect(page.Locator("#approval")).ToBeVisibleAsync();
        await Expect(page.Locator("#texts p", new() { HasText = "What are the risks?" })).ToContainTextAsync("gpt-4.1-mini");
        await Shots.TakeAsync(page, "research");
        await Axe.ShouldPassAsync(page, "research");
        await CorrectAsync(page, "mention Brittany");
        await Expect(page.Locator("#question")).ToContainTextAsync("mention Brittany");
        await page.Locator("#approve").ClickAsync();

        await Expect(page.Locator("#correct")).ToBeHiddenAsync();
        (await File.ReadAllTextAsync(folder.GetFiles("report-*.md").ShouldHaveSingleItem().FullName, Token)).ShouldContain(
            "mention Brittany"
        );
    }

    public async ValueTask DisposeAsync()
    {
        if (profile is not null)
            await profile.DisposeAsync();
        foreach (var process in processes)
        {
            TestContext.Current.TestOutputHelper?.WriteLine(process.Output);
            process.Dispose();
        }

        folder.Delete(recursive: true);
    }

    private static async Task CorrectAsync(IPage page, string correction)
    {
        await page.GetByLabel("Correction").FillAsync(correction);
        await page.GetByRole(AriaRole.Button, new() { Name = "Send" }).ClickAsync();
        await Expect(page.GetByLabel("Correction")).ToBeEmptyAsync();
    }

    private async Task<IPage> ResearchAsync(string[] arguments)
    {
        var (_, address) = await StartAsync(arguments);
        profile = await chromium.ProfileAsync(new());
        var page = await profile.NewPageAsync();
        await page.GotoAsync(address);
        await page.GetByLabel("Topic").FillAsync("tidal power");
        await page.GetByRole(AriaRole.Button, new() { Name = "Start" }).ClickAsync();
        await page.WaitForURLAsync("**/?run=*");
        return page;
    }

    private async Task<(SampleProcess Process, string Address)> StartAsync(string[] arguments)
    {
        var address = $"http://127.0.0.1:{FreePort.Next()}/";
        var process = SampleProcess.StartResearch(folder.FullName, [.. arguments, "--urls", address]);
        processes.Add(process);
        await Eventually.Until(
            () => process.HasEnded || process.Output.Contains("Application started"),
            MaxWait,
            "the sample to start",
            Token
        );
        process.HasEnded.ShouldBeFalse(process.Output);
        return (process, address);
    }
}
