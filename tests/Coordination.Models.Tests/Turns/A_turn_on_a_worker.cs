using System.Net;
using Coordination.AgentFramework;
using Coordination.Contracts;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Models.Tests.Turns;

public sealed class A_turn_on_a_worker : IDisposable
{
    private static readonly AgentContract<Job, Done> Agent = new("agent");

    private readonly CountingModel model = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => model.Dispose();

    [Fact, Trait("needs", "servers")]
    public async Task Uses_tools_approvals_a_budget_and_a_fallback()
    {
        var broker = $"{await (await TestServers.Rabbit(Token)).NewVirtualHostAsync(Token)}";
        var database = await (await TestServers.Postgres(Token)).NewInstallationAsync(Token);
        await using var host = await Embedded.StartAsync(
            services => services.AddBackend("spare"),
            servers: c => c.UseRabbitMq(broker).UsePostgres(database)
        );
        var (isDown, refunds, price) = (true, 0, new ModelPrice(1_000_000, 1_000_000));
        using var first = new CountingModel(
            "first",
            _ => isDown ? throw new HttpRequestException("Down.", null, HttpStatusCode.ServiceUnavailable) : null
        );
        using var spare = new CountingModel(
            "spare",
            prompt =>
                prompt.Length > 1
                    ? null
                    : [new TextReasoningContent("hm") { ProtectedData = "signed" }, new FunctionCallContent("1", "refund")]
        );
        var chat = host.Runs.Conversation(Agent, "ada", plan: plan => plan.Budget(usd: 1));
        var job = host.Define(async context =>
        {
            var history = context.Conversation.History;
            history.Add(new(ChatRole.User, "Refund me."));
            using var loop = context.ToolLoop(first.Or(spare.AtBackend("spare", price)), price);
            var refund = new ApprovalRequiredAIFunction(
                AIFunctionFactory.Create(() => context.Conversation.State<int>().Set(++refunds), "refund")
            );
            history.AddMessages(await loop.GetResponseAsync(history, new ChatOptions { Tools = [refund] }, Token));
            var (left, _) = await context.BudgetLeftAsync();
            return $"{context.Conversation.Key} {context.Conversation.Turn} {history[^1].Text} {context.Conversation.State<int>().Value} {left > 0}";
        });

        var turn = await chat.SendAsync(job, "1");
        await host.AnswerAsync(turn, true);
        var reply = await host.Runs.WaitAsync(turn, Embedded.MaxWait);
        isDown = false;
        var next = await host.Runs.WaitAsync(await chat.SendAsync(job, "2"), Embedded.MaxWait);

        (reply.Value.Text, reply.Run.IsDegraded, next.Value.Text).ShouldBe(("ada 1 saw 3 1 True", true, "ada 2 saw 5 1 True"));
        (refunds, spare.Prompts.Count, next.Run.Cost.Own.MicroUsd).ShouldBe((1, 2, 20L));
        // The first model would take the fallback's signature for a forged one.
        first.Prompts[^1][1].Contents.ShouldHaveSingleItem().ShouldBeOfType<FunctionCallContent>();
    }

    [Fact]
    public async Task That_exceeds_a_limit_changes_nothing_and_a_later_one_can_make_room()
    {
        await using var host = await Embedded.StartAsync();
        var large = new ChatMessage(ChatRole.User, new string('x', 4_300_000));
        await TurnAsync(host, conversation => conversation.History.Add(large));

        var history = await TurnAsync(host, conversation => conversation.History.Add(large));
        var state = await TurnAsync(
            host,
            conversation =>
            {
                conversation.History.Clear();
                conversation.State<string>().Set(new string('x', 40_000));
            }
        );
        var reduced = await TurnAsync(
            host,
            conversation =>
            {
                conversation.History.ShouldHaveSingleItem().Contents = [new TextContent("A summary.")];
                conversation.History.Add(large);
            }
        );

        (history.Status, state.Status, reduced.Status).ShouldBe(("failed", "failed", "completed"));
        history.Detail!.ShouldContain("Remove or summarize");
        state.Detail!.ShouldContain("conversation state");
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task With_a_sliding_window_stores_only_the_window(bool isInline)
    {
        await using var host = await Embedded.StartAsync(agent: agent => agent.Inline = isInline);
        var seen = "";

        for (var turn = 0; turn < 8; turn++)
        {
            await TurnAsync(
                host,
                conversation =>
                {
                    seen = string.Concat(conversation.History.Select(message => message.Text.Trim()));
                    conversation.History.Add(new(ChatRole.User, $"{conversation.Turn, 1000}"));
                    if (conversation.History.Count > 3)
                        conversation.History.RemoveAt(0);
                }
            );
        }

        seen.ShouldBe("567");
        (await StoredAsync(host)).ShouldBeInRange(3_000, 4_000);
    }

    [Fact]
    public async Task Of_Agent_Framework_needs_no_further_code()
    {
        await using var host = await Embedded.StartAsync(services =>
            services.AddSingleton<IChatClient>(model).AddAIAgent<SupportAssistant>("assistant")
        );
        var runs = host.Runs;
        var chat = runs.Conversation(new AgentContract<AIAgentRequest, AIAgentReply>("assistant"), key: "customer-17");

        for (var turn = 0; turn < 10; turn++)
        {
            var reply = await runs.WaitAsync(await chat.SendAsync(new() { Prompt = new string('x', 1_000) }, $"{turn}"), Embedded.MaxWait);
            (reply.Value.Text, reply.Value.Session.GetRawText()).ShouldBe(($"saw {(turn * 2) + 1}", "{}"));
        }

        (await StoredAsync(host)).ShouldBeInRange(10_000, 15_000);
    }

    private static async Task<long> StoredAsync(Embedded host) =>
        (await host.Units.QueryAsync(new Statement("SELECT sum(length(added)) FROM conversation_turn"), row => row.GetInt64(0), Token))[0];

    private static async Task<RunInfo> TurnAsync(Embedded host, Action<ConversationContext> code)
    {
        var job = host.Define(context =>
        {
            code(context.Conversation);
            return Task.FromResult("");
        });
        return await host.EndAsync(await host.Runs.Conversation(Agent, "ada").SendAsync(job, job.Name));
    }
}
