using Coordination.Contracts;
using Coordination.Workers.Tests.Models;
using Microsoft.Extensions.AI;

namespace Coordination.Workers.Tests.Effects;

/// <summary>The examples of replay-rules.md, parallel-work.md and long-steps.md, and "Equal calls" of docs/guides/models.md.</summary>
public sealed class The_page_about_replay
{
    private static readonly EffectTool Ship = new("ship", EffectClass.Keyed) { Scope = ["id"] };
    private static readonly AgentContract<Order, Order> Checker = new("checker");

    private readonly Order order = new(7);
    private readonly List<string> calls = [];
    private readonly TestAgentContext first = new() { StrictReplay = true };

    public sealed record Order(int Id);

    [Fact]
    public async Task Ships_once_with_a_time_and_an_id_from_the_context()
    {
        await RunAsync(first);
        await RunAsync(await first.NextAttemptAsync());

        calls.ShouldBe(["ship"]);

        async Task RunAsync(AgentContext context)
        {
            await context.Effect(
                "ship",
                EffectClass.Keyed,
                new
                {
                    order.Id,
                    at = context.Now(),
                    label = context.NewId(),
                },
                ShipAsync
            );
        }
    }

    [Fact]
    public async Task Refunds_once_if_the_agent_asks_before_it_acts()
    {
        var token = TestContext.Current.CancellationToken;
        await Should.ThrowAsync<InputRequiredException>(RunAsync(first));
        calls.ShouldBeEmpty();

        await RunAsync(await first.NextAttemptAsync(first.Question!.QuestionId, true));
        calls.ShouldBe(["refund"]);

        async Task RunAsync(AgentContext context)
        {
            if (await context.AskPersonAsync<bool>("approve", new($"Refund order {order.Id}?"), token))
                await context.Effect("refund", EffectClass.Irreversible, order, RefundAsync);
        }

        Task RefundAsync(string _, CancellationToken stop) => Task.Run(() => calls.Add("refund"), stop);
    }

    [Fact]
    public async Task Times_out_again_in_a_replay_although_the_child_run_has_ended()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        await Should.ThrowAsync<TimeoutException>(RunAsync(first));

        var next = await first.NextAttemptAsync();
        next.Runs["check"] = TestAgentContext.Completed("checker", order);
        await Should.ThrowAsync<TimeoutException>(RunAsync(next));

        async Task RunAsync(AgentContext context)
        {
            await context.WithTimeoutAsync(
                "wait",
                TimeSpan.FromHours(1),
                token => context.CallAsync("check", Checker, order, token),
                cancellationToken
            );
        }
    }

    [Fact]
    public async Task Ships_each_order_once_in_a_loop_with_a_checkpoint()
    {
        Order[] orders = [new(1), new(2)];

        await RunAsync(first);
        await RunAsync(await first.NextAttemptAsync());

        calls.ShouldBe(["ship", "ship"]);

        async Task RunAsync(AgentContext context)
        {
            for (var next = context.Kept("next", 0); next < orders.Length; next++)
            {
                await context.Effect(Ship, new { orders[next].Id }, ShipAsync);
                await context.KeepAsync("next", next + 1);
            }
        }
    }

    [Theory]
    [InlineData("charge 7 500, charge 7 500", "charge 7 500", false)]
    [InlineData("charge 7 500, charge 8 500", "charge 7 500, charge 8 500", false)]
    [InlineData("charge 7 500, charge 7 700", "charge 7 500", true)]
    [InlineData("mark 7 open, mark 7 closed, mark 7 open", "mark 7 open, mark 7 closed, mark 7 open", false)]
    public async Task Makes_the_tool_calls_that_the_table_lists(string requested, string made, bool conflicts)
    {
        var charge = new EffectTool("charge", EffectClass.Keyed) { Scope = ["order"] };
        var mark = new EffectTool("mark", EffectClass.Idempotent) { Scope = ["order", "status"] };
        var script = requested.Split(", ").Select(call => call.Split(' ')).ToList();
        using var model = new ScriptedModel
        {
            Answer = (turn, _) =>
                script.ElementAtOrDefault(turn - 1) is [var tool, var id, var value]
                    ? ScriptedModel.Calls(tool, $"call-{turn}", ("order", id), (tool == "mark" ? "status" : "cents", value))
                    : new(ChatRole.Assistant, "done"),
        };
        var options = new ChatOptions
        {
            Tools =
            [
                first.Tool(
                    AIFunctionFactory.Create((string order, string cents) => calls.Add($"charge {order} {cents}"), "charge"),
                    charge
                ),
                first.Tool(AIFunctionFactory.Create((string order, string status) => calls.Add($"mark {order} {status}"), "mark"), mark),
            ],
        };

        var answer = await first.ToolLoop(model).GetResponseAsync("Handle the orders.", options, TestContext.Current.CancellationToken);

        string.Join(", ", calls).ShouldBe(made);
        var last = answer.Messages.SelectMany(message => message.Contents).OfType<FunctionResultContent>().Last();
        $"{last.Result}".Contains("IDEMPOTENCY_CONFLICT", StringComparison.Ordinal).ShouldBe(conflicts);
    }

    private Task ShipAsync(string key, CancellationToken token) => Task.Run(() => calls.Add("ship"), token);
}
