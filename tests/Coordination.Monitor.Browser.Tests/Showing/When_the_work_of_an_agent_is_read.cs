using Coordination.Monitor.Browser.Tests.Driving;
using Coordination.Monitor.Browser.Tests.Hostile;
using Coordination.Monitor.Browser.Tests.Hosts;
using Coordination.Monitor.Tests.Runs;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;

namespace Coordination.Monitor.Browser.Tests.Showing;

[Trait("req", "OPS-01")]
[Trait("tier", "wide")]
public sealed class When_the_work_of_an_agent_is_read(Chromium chromium)
{
    private const string Answer = """
        ## Refund
        The order was charged **twice**.

        | order | amount |
        |---|--:|
        | A-17 | 49.90 |

        ```sql
        SELECT 1
        ```
        * [receipt](/from-the-model/link) and ![logo](/from-the-model/image)
        * [run](javascript:globalThis.__ran=1)

        <script>globalThis.__ran=1</script><img src="/from-the-model/tag" onerror="globalThis.__ran=1">
        """;

    [Fact]
    public async Task Failed_calls_and_writes_stand_out_and_the_scripts_links_and_images_of_a_model_do_nothing()
    {
        await using var provider = ScriptedProvider.Start(request =>
            request.AssistantTurns == 0 ? Reply.ToolCall("find", """{"order":17}""") : Reply.Text(Answer)
        );
        await using var host = await MonitorHost.StartAsync(
            new MonitorHostOptions
            {
                Services = all =>
                    all.AddSingleton<IChatClient>(provider.Client(WireFormat.Anthropic))
                        .AddAgent<Refunder>("refunder", agent => agent.KeepPrompts = true),
            }
        );
        var runs = await Task.WhenAll(RunAsync("Refund me."), RunAsync("Thanks."));
        await using var tab = await Tab.OpenAsync(chromium, host);
        var page = tab.Page;
        var requests = 0;
        page.Request += (_, request) => requests += request.Url.Contains("from-the-model", StringComparison.Ordinal) ? 1 : 0;

        await tab.GoAsync($"/runs/{runs[0]}");
        await Assertions.Expect(page.GetByTestId("timeline").GetByText("failed call")).ToHaveCountAsync(1);
        await Assertions.Expect(page.GetByTestId("legend")).Not.ToContainTextAsync("voting");
        await page.GetByTestId("failed-calls").GetByRole(AriaRole.Link).ClickAsync();
        await Assertions.Expect(page.Locator("[data-call=model]")).ToHaveCountAsync(2);
        await Assertions.Expect(page.Locator("[data-call=read][data-failed]").First).ToContainTextAsync("find");
        await Assertions.Expect(page.Locator("[data-call=effect]")).ToContainTextAsync("write");
        await InspectAsync("call-rows");

        await page.GetByTestId("tab-conversation").ClickAsync();
        var steps = page.GetByTestId("step-transcript");
        await Assertions.Expect(steps.First.Locator("[data-write]")).ToContainTextAsync("refund");
        await Assertions.Expect(steps.Last.GetByText("characters as in the messages of solve")).ToHaveCountAsync(3);
        var text = steps.First.GetByTestId("markdown");
        await Assertions.Expect(text.Locator("td")).ToHaveTextAsync(["A-17", "49.90"]);
        await Assertions.Expect(text).ToContainTextAsync("<script>");
        await text.GetByText("(/from-the-model/link)").ClickAsync();
        await Assertions.Expect(text.Locator("a, img, script")).ToHaveCountAsync(0);
        await InspectAsync("markdown");
        await text.GetByRole(AriaRole.Button, new() { Name = "Raw" }).ClickAsync();
        await Assertions.Expect(text).ToContainTextAsync("| A-17 | 49.90 |");
        var input = steps.First.GetByRole(AriaRole.Group, new() { Name = "Input" });
        await input.GetByRole(AriaRole.Button).ClickAsync();
        await Assertions.Expect(input).ToHaveTextAsync("{2 members}");
        await page.GetByLabel("Answers only").ClickAsync();
        await Assertions.Expect(page.GetByTestId("tool-card")).ToHaveCountAsync(0);
        await Assertions.Expect(page.GetByTestId("markdown")).ToHaveCountAsync(2);
        requests.ShouldBe(0);

        await tab.TurnToAsync($"/runs/compare?a={runs[1]}&b={runs[0]}");
        await Assertions.Expect(page.GetByTestId("different-inputs")).ToContainTextAsync("writes of solve");
        await Assertions.Expect(page.GetByTestId("first-difference").Locator("tbody tr").First).ToContainTextAsync("write");
        await InspectAsync("different-inputs");

        Task<Guid> RunAsync(string ticket) =>
            host.RunAsync(
                Plan.Named("ticket")
                    .Step("solve", "refunder", new Ticket(ticket))
                    .Step("review", "refunder", inputFrom: new Dictionary<string, string> { ["text"] = "solve#/text" }, after: ["solve"]),
                until: "completed"
            );

        async Task InspectAsync(string name)
        {
            await tab.ShouldBeHarmlessAsync(name);
            await Axe.ShouldPassAsync(page, name);
            await Shots.TakeAsync(page, name);
            await page.SetViewportSizeAsync(390, 844);
            await tab.DrawnAsync();
            await Shots.TakeAsync(page, $"{name}-390");
            (await Layout.OverflowAsync(page)).ShouldBeNull();
            await page.SetViewportSizeAsync(1440, 900);
        }
    }

    [Fact]
    public async Task Each_call_shows_the_agent_of_a_framework_that_has_made_it()
    {
        await using var provider = ScriptedProvider.Start(DeskAgent.Script);
        await using var host = await MonitorHost.StartAsync(new MonitorHostOptions { Services = all => DeskAgent.AddTo(all, provider) });
        var run = await host.RunAsync(Plan.Named("desk").Step("one", "desk", new Ticket("Refund me.")), until: "completed");
        await using var tab = await Tab.OpenAsync(chromium, host);
        var page = tab.Page;

        await tab.GoAsync($"/runs/{run}/timeline");
        await Assertions.Expect(page.GetByTestId("agent-row")).ToHaveTextAsync(["Triage2 calls", "Billing3 calls", "no agent named1 call"]);
        await Axe.ShouldPassAsync(page, "agent-rows");
        await Shots.TakeAsync(page, "agent-rows");
        await page.GetByLabel("Calls of one").ClickAsync();
        await Assertions.Expect(page.Locator("[data-call=effect]").First).ToContainTextAsync("Billing: refund");

        await page.GetByTestId("tab-conversation").ClickAsync();
        await Assertions
            .Expect(page.GetByTestId("call-agent"))
            .ToHaveTextAsync(["by Triage", "by Billing", "by Billing", "by Billing", "by Triage"]);
        await Assertions.Expect(page.GetByTestId("tool-card").First).ToContainTextAsync("went on with call 2");
        await Assertions.Expect(page.GetByText("no outcome recorded")).ToHaveCountAsync(0);
        await Shots.TakeAsync(page, "agent-transcript");
    }

    private sealed class Refunder(IChatClient model) : IAgent<Ticket, Ticket>
    {
        public async Task<Ticket> ExecuteAsync(Ticket input, AgentContext context, CancellationToken cancellationToken)
        {
            var find = context.ReadTool(
                (int order) => input.Text == "Refund me." ? throw new TimeoutException("The shop is slow.") : order,
                "find"
            );
            using var loop = context.ToolLoop(model, new ModelPrice(3_000_000, 15_000_000));
            var answer = await loop.GetResponseAsync(
                input.Text,
                new ChatOptions { Tools = [find], MaxOutputTokens = 4_000 },
                cancellationToken
            );
            await context.Effect("refund", EffectClass.Keyed, new { cents = input.Text.Length }, (_, _) => Task.FromResult("paid"));
            return new Ticket(answer.Text);
        }
    }
}
