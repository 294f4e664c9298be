using Coordination.Monitor.Browser.Tests.Driving;
using Coordination.Monitor.Browser.Tests.Hosts;
using Microsoft.Playwright;

namespace Coordination.Monitor.Browser.Tests.Showing;

/// <summary>The API's own tests cover loops and breakers, so their responses are scripted here.</summary>
[Trait("req", "OPS-01")]
[Trait("tier", "wide")]
public sealed class When_an_operator_looks_for_a_cause(Chromium chromium)
{
    private const string Time = "2026-01-01T10:00:00Z";

    [Fact]
    public async Task An_effect_a_question_a_loop_and_a_breaker_show_what_is_needed_to_decide()
    {
        await using var host = await MonitorHost.StartAsync();
        var run = await host.RunAsync(Seed.OneStep("pay supplier", Do.Doubt("LOST-4711"), "publisher"), "input-wait");
        await host.RunAsync(
            Seed.OneStep("refund", Do.Ask($"Refund **all**?\n\n* {new string('x', 600)}\n* the end"), "planner"),
            "input-wait"
        );
        var decisions = await host.UntilAsync("decisions", list => list.GetProperty("total").GetInt32() == 2);
        await using var tab = await Tab.OpenAsync(chromium, host);
        var page = tab.Page;

        await tab.GoAsync("/decisions");
        await ShouldShowAsync("effect", "\"order\":\"LOST-4711\"");
        await tab.TurnToAsync("/effects");
        await ShouldShowAsync("effects", "\"order\":\"LOST-4711\"");
        await tab.TurnToAsync($"/decisions?open={Uri.EscapeDataString(decisions.Rows().Last().Text("id"))}");
        await ShouldShowAsync("question", "the end");

        await ScriptAsync(
            "decisions",
            $$"""
            { "total": 1, "rows": [{ "id": "budget:1", "kind": "budget", "alike": "", "since": "{{Time}}", "until": null, "runId": "{{run}}",
              "agentType": "publisher", "budget": { "budgetId": "loop:{{run}}", "message": "A suspected loop is held.", "heldSteps": 1 } }] }
            """
        );
        await ScriptAsync(
            "runs/*/chain",
            $$"""{ "chainId": "{{run}}", "cost": { "microUsd": 110000, "unknownCalls": 0 }, "isSuspectedLoop": true, "previous": null, "next": ["{{run}}"] }"""
        );
        await ScriptAsync(
            "backends",
            $$"""
            { "rows": [{ "name": "openai", "team": null, "state": "open", "errorRate": 1, "refusalRate": 0, "rejectionRate": null, "versions": [],
              "openBreakers": [{ "openedAt": "{{Time}}", "openUntil": "{{Time}}", "description": "Calls fail. Last error: HTTP 503." }] }] }
            """
        );
        await ScriptAsync("backends/reset", """{ "name": "openai" }""");
        await tab.GoAsync("/decisions");
        await ShouldShowAsync("loop", "LOST-4711");
        await tab.TurnToAsync($"/runs/{run}");
        await ShouldShowAsync("chain", "Chain cost $0.11");
        await tab.TurnToAsync("/backends");
        await ShouldShowAsync("breaker", "Next probe");
        await page.GetByTestId("reset").ClickAsync();
        await page.GetByTestId("reason").FillAsync("it works again");
        await ShouldShowAsync("reset", "openai");
        var sent = await page.RunAndWaitForRequestAsync(() => page.GetByTestId("reset-submit").ClickAsync(), "**/backends/reset");
        sent.PostData.ShouldBe("""{"name":"openai","reason":"it works again"}""");

        Task ScriptAsync(string path, string json) =>
            page.RouteAsync($"**/api/v1/{path}", route => route.FulfillAsync(new() { ContentType = "application/json", Body = json }));

        async Task ShouldShowAsync(string name, string text)
        {
            await Assertions.Expect(page.Locator("main")).ToContainTextAsync(text, new() { Timeout = 15_000 });
            await Axe.ShouldPassAsync(page, name);
            await Shots.TakeAsync(page, $"cause-{name}");
        }
    }
}
