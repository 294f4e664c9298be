using System.Text.Json;
using Coordination.AgentFramework;
using Coordination.Contracts;
using Coordination.Models.Tests.Turns;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Models.Tests.LongChats;

public sealed class A_conversation_at_its_limit : IDisposable
{
    private const int Megabyte = 1024 * 1024;

    private static readonly AgentContract<Job, Done> Agent = new("agent");

    private readonly CountingModel model = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => model.Dispose();

    [Fact]
    public async Task Keeps_every_answer_that_it_has_paid_for_in_a_file()
    {
        await using var host = await Embedded.StartAsync();

        await FillAndSummarizeAsync(host);
    }

    [Fact, Trait("needs", "servers")]
    public async Task Keeps_every_answer_that_it_has_paid_for_on_servers()
    {
        var broker = $"{await (await TestServers.Rabbit(Token)).NewVirtualHostAsync(Token)}";
        var database = await (await TestServers.Postgres(Token)).NewInstallationAsync(Token);
        await using var host = await Embedded.StartAsync(servers: c => c.UseRabbitMq(broker).UsePostgres(database));

        await FillAndSummarizeAsync(host);
    }

    [Fact]
    public async Task Reports_the_same_size_after_a_change_and_in_a_replay()
    {
        var context = new TestAgentContext().InConversation([Text(1)]);
        var before = context.Conversation.StoredBytes;

        await AnswerAsync(context, Text(1));

        before.ShouldBeInRange(Megabyte, Megabyte + 100);
        context.Conversation.LimitBytes.ShouldBe(8 * Megabyte);
        (context.Conversation.StoredBytes, (await context.NextAttemptAsync()).Conversation.StoredBytes).ShouldBe((before, before));
        context.NextTurn().Conversation.StoredBytes.ShouldBeInRange(2 * Megabyte, (2 * Megabyte) + 500);
    }

    [Fact]
    public async Task Lets_an_agent_summarize_after_its_message_has_passed_the_limit()
    {
        var context = await AfterAsync(3, 4);
        context.Conversation.History.Add(Text(2));

        await SummarizeAsync(context);

        context.NextTurn().Conversation.StoredBytes.ShouldBeLessThan(200);
    }

    [Fact]
    public async Task Lets_an_agent_answer_once_it_has_trimmed()
    {
        var context = await AfterAsync(5, 4);
        context.Conversation.History.Add(Text(0));
        context.Conversation.History.RemoveAt(0);

        (await AnswerAsync(context, Text(0))).ShouldBe("saw 5");
    }

    [Fact]
    public async Task Does_not_stop_an_agent_that_trims_after_each_answer()
    {
        var context = new TestAgentContext().InConversation([Text(0), Text(0)]);

        foreach (var megabytes in (int[])[9, 0, 0])
        {
            await AnswerAsync(context, Text(megabytes));
            context.Conversation.History.RemoveAt(0);
            context.Conversation.History.RemoveAt(0);
            context = context.NextTurn();
        }

        context.Conversation.StoredBytes.ShouldBeLessThan(1_000);
    }

    [Fact]
    public async Task Stops_an_agent_that_adds_its_messages_last_after_one_more_turn()
    {
        var context = await AfterAsync(5, 4);
        context.Conversation.History.AddMessages(await context.Ask(model, Shop.Prompt));
        var next = context.NextTurn();

        await ShouldBeFullAsync(() => next.Ask(model, Shop.Prompt));

        next.Conversation.History.Count.ShouldBe(5);
    }

    [Fact]
    public async Task Stops_a_hosted_agent_and_an_effect()
    {
        var (hosted, acting, shop) = (await AfterAsync(5, 4), await AfterAsync(5, 4), new Shop());
        acting.Conversation.History.Add(Text(0));

        await ShouldBeFullAsync(() => new AIAgentStep<SupportAssistant>(new(model)).ExecuteAsync(new() { Prompt = "Hi." }, hosted, Token));
        await ShouldBeFullAsync(() => shop.PayAsync(acting, 500));

        shop.Refunds.ShouldBeEmpty();
    }

    [Fact]
    public Task Stops_a_turn_that_has_added_more_than_the_database_takes() =>
        ShouldBeFullAsync(() => AnswerAsync(new TestAgentContext().InConversation(), Text(25)));

    [Fact]
    public async Task Is_marked_when_its_state_is_nearly_full()
    {
        await using var host = await Embedded.StartAsync();

        var turn = await TurnAsync(
            host,
            context =>
            {
                context.Conversation.State<string>().Set(new string('x', 27_000));
                return Task.FromResult("");
            }
        );

        (await WarningsAsync(host, turn)).ShouldHaveSingleItem().ShouldContain("state has reached 80 %");
    }

    [Fact]
    public void Stores_the_text_of_a_program_s_item_once_and_reads_it_back()
    {
        var conversation = new TestAgentContext().InConversation([Item(Megabyte)]).Conversation;

        conversation.StoredBytes.ShouldBeInRange(Megabyte, Megabyte + 200);
        conversation.History.ShouldHaveSingleItem().Text.Length.ShouldBe(Megabyte);
    }

    [Fact]
    public void Does_not_restore_a_text_that_an_agent_has_removed_from_an_item()
    {
        var context = new TestAgentContext().InConversation([Item(10)]);

        ((TextContent)context.Conversation.History[0].Contents[0]).Text = "";

        context.NextTurn().Conversation.History.ShouldHaveSingleItem().Text.ShouldBeEmpty();
    }

    [Fact]
    public void Makes_room_by_rewriting_the_items_that_an_earlier_release_has_stored_twice()
    {
        var context = new TestAgentContext().InConversation();
        var twice = JsonSerializer.Serialize(new[] { Item(Megabyte - 500) }, AIJsonUtilities.DefaultOptions);
        context.TurnStart = context.TurnStart! with { Parts = [twice, twice, twice, twice] };
        context.UseHistory(context.SessionIfAny);

        context.Conversation.History.Add(Item(Megabyte));

        var next = context.NextTurn().Conversation;
        next.StoredBytes.ShouldBeLessThan(5 * Megabyte);
        next.History.Sum(message => message.Text.Length).ShouldBe((5 * Megabyte) - 2_000);
    }

    private static ChatMessage Text(int megabytes) => new(ChatRole.User, $"Hi.{new string('x', megabytes * Megabyte)}");

    private static ChatMessage Item(int length) =>
        ItemMessages.Of(ChatRole.User, JsonSerializer.SerializeToElement(new { role = "user", content = new string('x', length) }));

    private static async Task<RunInfo> TurnAsync(Embedded host, Func<AgentContext, Task<string>> code)
    {
        var job = host.Define(code);
        return await host.EndAsync(await host.Runs.Conversation(Agent, "ada").SendAsync(job, job.Name));
    }

    private static async Task<List<string>> WarningsAsync(Embedded host, RunInfo turn) =>
        [.. (await host.JournalAsync(turn.RunId, "detail")).Where(detail => detail.Contains("of its limit"))];

    private async Task FillAndSummarizeAsync(Embedded host)
    {
        List<RunInfo> turns = [];
        foreach (var megabytes in (int[])[6, 1, 2, 0, 0])
            turns.Add(await TurnAsync(host, context => AnswerAsync(context, Text(megabytes))));

        turns.Select(turn => turn.Status).ShouldBe(["completed", "completed", "completed", "failed", "failed"]);
        (turns[^1].Reason, model.Prompts.Count).ShouldBe((ReasonCode.ContractInvalid, 3));
        turns[^1].Detail.ShouldNotBeNull().ShouldContain("The conversation is full");
        (await WarningsAsync(host, turns[0])).ShouldBeEmpty();
        (await WarningsAsync(host, turns[1])).ShouldHaveSingleItem().ShouldContain("history has reached 87 %");

        var rescue = await TurnAsync(
            host,
            async context =>
            {
                await SummarizeAsync(context);
                return await AnswerAsync(context, Text(0));
            }
        );

        rescue.Status.ShouldBe("completed", rescue.Detail);
        model.Prompts[^1].Select(message => message.Text).ShouldBe(["saw 6", "Hi."]);
        (await WarningsAsync(host, rescue)).ShouldBeEmpty();
    }

    /// <summary>Returns the turn after those that have added messages of these sizes.</summary>
    private async Task<TestAgentContext> AfterAsync(params int[] megabytes)
    {
        var context = new TestAgentContext().InConversation();
        foreach (var size in megabytes)
        {
            await AnswerAsync(context, Text(size));
            context = context.NextTurn();
        }

        return context;
    }

    private async Task<string> AnswerAsync(AgentContext context, ChatMessage message)
    {
        var history = context.Conversation.History;
        history.Add(message);
        var answer = await context.Ask(model, history);
        history.AddMessages(answer);
        return answer.Text;
    }

    private async Task SummarizeAsync(AgentContext context)
    {
        var history = context.Conversation.History;
        var summary = await context.Ask(model, history);
        history.Clear();
        history.AddMessages(summary);
    }

    private async Task ShouldBeFullAsync(Func<Task> call)
    {
        var paid = model.Prompts.Count;
        (await Should.ThrowAsync<PermanentFailure>(call)).Message.ShouldContain("The conversation is full");
        model.Prompts.Count.ShouldBe(paid);
    }
}
