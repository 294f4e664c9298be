using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Claims.Api;
using Claims.Assessment;
using Coordination.Monitor.Browser.Tests.Driving;
using Coordination.Monitor.Browser.Tests.Hosts;
using Coordination.Testing;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Coordination.Monitor.Browser.Tests.Samples;

/// <summary>The sample's page, endpoints, agent and scripted model, in a host that the test replaces.</summary>
[Trait("tier", "wide")]
public sealed class The_chat_of_the_claims_sample(Chromium chromium)
{
    private readonly ConcurrentQueue<string> calls = new();
    private readonly TaskCompletionSource reloaded = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Keeps_every_line_across_a_reload_in_mid_answer_and_a_new_prompt_and_pays_for_each_turn_once()
    {
        string[] said =
        [
            "Is a <b>window</b> covered?",
            "On your question 1: Broken windows are covered.",
            "And a lock?",
            "On your question 2: Locks are covered after a burglary.",
            "And a second window?",
            "On your question 3: Broken windows are covered.",
        ];
        var prompt = "old";
        await using var host = await MonitorHost.StartAsync(
            new(WithAgents: false)
            {
                Services = services =>
                    services
                        .AddRunClient()
                        .AddSingleton(new ChatPrompt(prompt))
                        .AddSingleton<IChatClient>(_ => new WatchedModel(this))
                        .AddAssessment(),
                Endpoints = ChatApi.MapChat,
            }
        );
        await Eventually.Until(async () => (await host.Runs.GetAgentTypesAsync(Cancel)).Count >= 5, Tab.MaxWait, "the agents", Cancel);
        await using var profile = await chromium.ProfileAsync(new());
        var page = await profile.NewPageAsync();
        await page.GotoAsync(new Uri(host.Address, "/chat/ada").ToString());
        var lines = page.Locator("#lines p");

        await SendAsync(page, said[0]);
        await SendAsync(page, said[2]);
        string[] midway = [.. said[..3], "On your question 2: Locks are covered"];
        await Expect(lines).ToHaveTextAsync(midway);
        await page.ReloadAsync();
        await Expect(lines).ToHaveTextAsync(midway);
        await Shots.TakeAsync(page, "claims-chat");
        reloaded.SetResult();
        await ShouldRestAtAsync(said[..4]);

        // The page stays open during the deployment, and continues from its cursor.
        await host.StopAsync();
        prompt = "new";
        await host.StartAsync();
        await SendAsync(page, said[4]);
        await ShouldRestAtAsync(said);
        await page.ReloadAsync();
        await ShouldRestAtAsync(said);

        // Each turn calls the model before and after its tool, and adds four messages.
        calls.ShouldBe(["old 1", "old 3", "old 5", "old 7", "new 9", "new 11"]);
        await Axe.ShouldPassAsync(page, "claims-chat");
        await ShouldLinkTheTurnsAsync(host);

        await SendAsync(page, "Please refund $250");
        await page.GetByRole(AriaRole.Button, new() { Name = "Never mind" }).ClickAsync();
        await ShouldRestAtAsync([.. said, "Please refund $250", "Interrupted.", "Never mind.", "All right."]);

        async Task ShouldRestAtAsync(string[] expected)
        {
            await Expect(lines).ToHaveTextAsync(expected);
            await Expect(page.Locator("[aria-busy]")).ToHaveCountAsync(0);
        }
    }

    private async Task ShouldLinkTheTurnsAsync(MonitorHost host)
    {
        var other = await host
            .Runs.Conversation(Claims.Contracts.Agents.Chat, "bo")
            .SendAsync(new("A window?"), "1", cancellationToken: Cancel);
        await host.Runs.WaitAsync(other, Tab.MaxWait, Cancel);
        var turns = await host.Runs.Conversation(Claims.Contracts.Agents.Chat, "ada").GetTurnsAsync(cancellationToken: Cancel);
        await using var tab = await Tab.OpenAsync(chromium, host);
        await tab.GoAsync($"/runs/{turns[0].RunId}");

        await tab.Page.GetByRole(AriaRole.Link, new() { Name = "All turns" }).ClickAsync();

        foreach (var turn in turns)
            await Expect(tab.Page.Locator($"main a[href*='{turn.RunId}']").First).ToBeVisibleAsync();
        await Expect(tab.Page.Locator($"main a[href*='{other}']")).ToHaveCountAsync(0);
    }

    private static async Task SendAsync(IPage page, string text)
    {
        await page.GetByLabel("Message").FillAsync(text);
        await page.GetByRole(AriaRole.Button, new() { Name = "Send" }).ClickAsync();
        await Expect(page.GetByLabel("Message")).ToBeEmptyAsync();
    }

    /// <summary>Records each call's prompt and number of messages, and pauses in the answer about locks.</summary>
    private sealed class WatchedModel(The_chat_of_the_claims_sample test) : DelegatingChatClient(new ScriptedModel())
    {
        public override async IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            [EnumeratorCancellation] CancellationToken cancellationToken = default
        )
        {
            var history = messages.ToList();
            test.calls.Enqueue($"{options?.Instructions} {history.Count}");
            await foreach (var part in base.GetStreamingResponseAsync(history, options, cancellationToken))
            {
                if (part.Text == " after")
                    await test.reloaded.Task.WaitAsync(cancellationToken);
                yield return part;
            }
        }
    }
}
