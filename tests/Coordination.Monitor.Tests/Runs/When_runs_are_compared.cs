using System.Text.Json;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using static Coordination.Monitor.Tests.Runs.ClerkFixture;

namespace Coordination.Monitor.Tests.Runs;

[Trait("req", "TRC-09")]
public abstract class When_runs_are_compared(ClerkFixture clerk)
{
    private const string Reader = "payload-reader";
    private static readonly EffectTool Refund = new("refund", EffectClass.Keyed) { Scope = ["order"] };

    private MonitorHost Host => clerk.Host;

    [Fact]
    public async Task The_step_that_refunded_the_wrong_amount_is_first_and_only_payload_readers_see_the_amounts()
    {
        var good = await RefundAsync(49.90m, modelCalls: 4, verify: "ok", requester: "shop");
        var bad = await RefundAsync(499.00m, modelCalls: 19, verify: "fail", requester: "desk");

        var hidden = await Host.GetAsync($"runs/compare?a={good}&b={bad}", Reader);
        Text(hidden.GetProperty("first"), "stepId").ShouldBe("support");
        Text(hidden.GetProperty("first"), "what").ShouldBe("different tool calls, effects, output, usage");
        Differences(hidden, "support")
            .ShouldBe(["toolCalls :  | ", "effects :  | ", "output :  | ", "usage modelCalls: 4 | 19", "usage inputTokens: 4000 | 19000"]);
        hidden.GetRawText().ShouldNotContain("499.00");
        hidden.GetRawText().ShouldNotContain("refunded");
        (await Host.TextAsync($"runs/compare/values?a={good}&b={bad}", "admin")).Status.ShouldBe(403);
        (await ReadsAsync(bad)).ShouldBe(0);

        var shown = await Host.GetAsync($"runs/compare/values?a={good}&b={bad}", Reader);
        Differences(shown, "support").ShouldContain("toolCalls refund.arguments.amount: 49.90 | 499.00");
        Differences(shown, "support").ShouldContain("toolCalls lookup #3:  | {\"page\":2}");
        Differences(shown, "support")
            .ShouldContain(line => line.StartsWith("effects refund@1.arguments.amount: 49.9", StringComparison.Ordinal));
        Differences(shown, "support").ShouldContain("output refunded: 49.90 | 499.00");
        Differences(shown, "verify").ShouldContain("input paid: 49.90 | 499.00");
        Items(shown, "steps").ShouldAllBe(step => !step.GetProperty("same").GetBoolean());
        (await ReadsAsync(good), await ReadsAsync(bad)).ShouldBe((1, 1));
    }

    [Fact]
    public async Task Generated_values_and_the_order_of_members_and_calls_are_no_difference()
    {
        var a = await RunAsync(["A-1", "A-2"], tokens: 1_000);
        var b = await RunAsync(["A-2", "A-1"], tokens: 1_050);

        var comparison = await Host.GetAsync($"runs/compare/values?a={a}&b={b}", Reader);
        var counted = Items(Items(comparison, "steps").Single(), "values").Where(value => !value.GetProperty("incidental").GetBoolean());
        counted.Select(value => Text(value, "path")).ShouldBe(["session"]);
        var ignoring = await Host.GetAsync($"runs/compare/values?a={a}&b={b}&ignore=x,session", Reader);
        ignoring.GetProperty("first").ValueKind.ShouldBe(JsonValueKind.Null);
        Items(ignoring, "steps").Single().GetProperty("same").GetBoolean().ShouldBeTrue();
        (await Host.TextAsync($"runs/compare/values?a={a}&b={b}&ignore={new string('x', 1_001)}", Reader)).Status.ShouldBe(400);

        Task<Guid> RunAsync(string[] orders, long tokens)
        {
            clerk.Script.Answer = _ => ClerkScript.Says("Done", tokens);
            clerk.Script.Work = async (context, model) =>
            {
                await context.Ask(model, [new(ChatRole.User, $"It is {TimeProvider.System.GetUtcNow():O}.")]);
                foreach (var order in orders)
                    await context.Effect(Refund, new { order }, (key, _) => Task.FromResult($"receipt {key}"));
                return new
                {
                    note = $"Run {context.RunId}, request {context.NewId():N}, at {TimeProvider.System.GetUtcNow():O}",
                    share = context.NextRandom(),
                    orders = orders.ToDictionary(order => order, _ => true),
                    session = Guid.NewGuid(),
                };
            };
            return Host.RunAsync(Support("generated"));
        }
    }

    [Fact]
    public async Task Values_that_are_stored_as_bodies_are_compared_by_field()
    {
        var filler = new string('x', 700_000);
        var a = await RunAsync(new { text = $"{filler} 49.90 {filler}", order = "A-1" });
        var b = await RunAsync(new { order = "A-1", text = $"{filler} 499.00 {filler}" });
        var c = await RunAsync(new { order = "A-1", text = $"{filler} 49.90 {filler}" });

        var differences = Differences(await Host.GetAsync($"runs/compare/values?a={a}&b={b}", Reader), "support");
        differences.Count.ShouldBe(2);
        differences.ShouldAllBe(line => line.Length < 1_100 && line.Contains("x 49.90 x") && line.Contains("x 499.00 x"));
        (await Host.GetAsync($"runs/compare?a={a}&b={c}")).GetProperty("first").ValueKind.ShouldBe(JsonValueKind.Null);

        Task<Guid> RunAsync(object value)
        {
            clerk.Script.Work = async (context, _) =>
                await context.Effect(Refund, new { order = "A-1" }, (_, _) => Task.FromResult(JsonSerializer.SerializeToElement(value)));
            return Host.RunAsync(Support("large"));
        }
    }

    private static List<string> Differences(JsonElement comparison, string step) =>
        [
            .. Items(Items(comparison, "steps").Single(one => Text(one, "stepId") == step), "values")
                .Select(value => $"{Text(value, "part")} {Text(value, "path")}: {Text(value, "a")} | {Text(value, "b")}"),
        ];

    private async Task<int> ReadsAsync(Guid run) =>
        Items(await Host.GetAsync("audit?kind=payload.read"), "rows").Count(entry => Text(entry, "target") == $"comparison of run {run}");

    private Task<Guid> RefundAsync(decimal amount, int modelCalls, string verify, string requester)
    {
        clerk.Script.Answer = turn =>
            turn == modelCalls - 1 ? ClerkScript.Says("Refunded.")
            : turn == modelCalls - 2 ? Call(turn, "refund", new() { ["order"] = "A-100", ["amount"] = amount })
            : Call(turn, "lookup", new() { ["page"] = turn });
        clerk.Script.Work = async (context, model) =>
        {
            using var loop = context.ToolLoop(model);
            AITool[] tools =
            [
                AIFunctionFactory.Create((int page) => $"page {page}", "lookup"),
                context.Tool(AIFunctionFactory.Create((string order, decimal amount) => $"{order} refunded", "refund"), Refund),
            ];
            await loop.GetResponseAsync("Refund the order.", new ChatOptions { Tools = tools });
            return new { refunded = amount };
        };
        var paid = new Dictionary<string, string>(StringComparer.Ordinal) { ["paid"] = "support#/refunded" };
        return Host.RunAsync(
            Plan.Named("refund")
                .Step("support", "clerk")
                .Step("verify", "critic", new { @do = verify }, after: ["support"], inputFrom: paid),
            new SubmitOptions { Requester = requester }
        );

        static ChatResponse Call(int turn, string tool, Dictionary<string, object?> arguments) =>
            ClerkScript.Says(new FunctionCallContent($"call-{turn}", tool, arguments));
    }
}

public sealed class When_runs_are_compared_on_SQLite(ClerkOnSqlite clerk) : When_runs_are_compared(clerk), IClassFixture<ClerkOnSqlite>;

[Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class When_runs_are_compared_on_servers(ClerkOnServers clerk) : When_runs_are_compared(clerk), IClassFixture<ClerkOnServers>;
