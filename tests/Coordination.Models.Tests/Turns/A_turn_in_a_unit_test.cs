using System.Text.Json;
using Coordination.AgentFramework;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Agents.AI.Workflows;
using Microsoft.Extensions.AI;

#pragma warning disable OPENAI001 // The Responses API is experimental.

namespace Coordination.Models.Tests.Turns;

public sealed class A_turn_in_a_unit_test : IDisposable
{
    private readonly CountingModel model = new();
    private readonly CancellationToken cancellationToken = TestContext.Current.CancellationToken;

    public void Dispose() => model.Dispose();

    [Fact]
    public async Task Starts_from_a_given_history_and_state_in_every_attempt()
    {
        var context = new TestAgentContext().InConversation([new(ChatRole.User, "My roof leaks.")], new Visit(Questions: 1));

        await new SupportChat(model).ExecuteAsync(new Line("Am I covered?"), context, cancellationToken);

        Assert.Equal(3, context.Conversation.History.Count);
        Assert.Equal(new Visit(Questions: 2), context.Conversation.State<Visit>().Value);

        var retry = await context.NextAttemptAsync();
        await new SupportChat(model).ExecuteAsync(new Line("Am I covered?"), retry, cancellationToken);
        var next = retry.NextTurn().Conversation;
        (next.Turn, next.History.Count, next.State<Visit>().Value, model.Prompts.Count).ShouldBe((2, 3, new Visit(2), 1));
    }

    [Fact]
    public void Is_required_for_the_conversation()
    {
        var context = new TestAgentContext();

        context.IsInConversation.ShouldBeFalse();
        Should.Throw<PermanentFailure>(() => context.Conversation).Message.ShouldContain("runs.Conversation(contract, key)");
    }

    [Fact]
    public void Stores_only_the_tail_unless_an_earlier_message_has_changed()
    {
        After(_ => { }).ShouldBeNull();
        After(history => history[0] = history[0].Clone()).ShouldBeNull();
        var tail = After(history => history.Add(new(ChatRole.User, "new")))!;
        (tail.Replaces, JsonElement.Parse(tail.Added!).GetArrayLength()).ShouldBe((false, 1));
        After(history => ((TextContent)history[0].Contents[0]).Text = "edited")!.Replaces.ShouldBeTrue();
        After(history => history[0].MessageId = "other")!.Replaces.ShouldBeTrue();
        After(history => history.Clear()).ShouldBe(new TurnChanges("[]", true, null));
        Should
            .Throw<PermanentFailure>(() => After(history => history[0].AdditionalProperties = new() { ["type"] = typeof(int) }))
            .Message.ShouldContain("cannot be stored");

        static TurnChanges? After(Action<IList<ChatMessage>> change)
        {
            var conversation = new TestAgentContext().InConversation([new(ChatRole.User, "old")]).Conversation;
            change(conversation.History);
            return conversation.Changes();
        }
    }

    [Fact]
    public void Leaves_every_kind_of_content_to_the_next_turn()
    {
        var call = new FunctionCallContent("1", "pay", new Dictionary<string, object?> { ["cents"] = 5 })
        {
            AdditionalProperties = new() { ["signature"] = "s" },
        };
        var (image, approval) = (new DataContent(new byte[] { 0, 255 }, "image/png"), new ToolApprovalRequestContent("a", call));
        var thought = new TextReasoningContent("hm")
        {
            ProtectedData = "signed",
            RawRepresentation = new OpenAI.Responses.ReasoningResponseItem("hm"),
        };
        AIContent[] contents =
        [
            thought,
            call,
            new FunctionResultContent("1", "paid"),
            new FunctionResultContent("2", image),
            image,
            approval,
            approval.CreateResponse(true),
            new TextContent("\0 é 😀 \""),
        ];
        var context = new TestAgentContext().InConversation();
        context.Conversation.History.Add(new(ChatRole.Assistant, contents));

        var next = context.NextTurn().Conversation;

        var read = next.History.ShouldHaveSingleItem().Contents;
        JsonSerializer.Serialize(read, ChatJson.Options).ShouldBe(JsonSerializer.Serialize(contents, ChatJson.Options));
        read[0].RawRepresentation.ShouldBeOfType<OpenAI.Responses.ReasoningResponseItem>();
        read[1].AdditionalProperties!["signature"].ShouldBeOfType<string>();
        read.OfType<FunctionResultContent>().Select(one => one.Result!.GetType()).ShouldBe([typeof(string), typeof(DataContent)]);
        next.Changes().ShouldBeNull();
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Keeps_its_changes_before_a_checkpoint(bool addsInLoop)
    {
        var (context, rounds) = (new TestAgentContext().InConversation(), 0);
        await ExecuteAsync();
        context = await context.NextAttemptAsync();

        await ExecuteAsync();

        var next = context.NextTurn().Conversation;
        (next.History.Count, next.State<int>().Value, model.Prompts.Count, rounds).ShouldBe(addsInLoop ? (3, 2, 2, 4) : (1, 2, 2, 2));

        async Task ExecuteAsync()
        {
            context.Conversation.History.Add(new(ChatRole.User, "Go."));
            for (var done = context.Kept("done", 0); done < 2; rounds++)
            {
                var response = await context.Ask(model, [new(ChatRole.User, $"{done}")]);
                if (addsInLoop)
                    context.Conversation.History.AddMessages(response);
                context.Conversation.State<int>().Set(++done);
                await context.KeepAsync("done", done);
            }

            await context.SleepAsync(TimeSpan.FromHours(1));
        }
    }

    [Fact]
    public async Task Fails_if_it_changes_the_history_in_code_that_a_replay_skips()
    {
        var context = new TestAgentContext().InConversation();

        await Should.ThrowAsync<EffectFailure>(() =>
            context.Effect("note", EffectClass.Idempotent, null, (_, token) => Task.Run(context.Conversation.History.Clear, token))
        );

        Should.Throw<PermanentFailure>(context.NextTurn).Message.ShouldContain("inside a tool");
    }

    [Fact]
    public async Task Summarizes_a_long_history_once()
    {
        var context = new TestAgentContext().InConversation(
            Enumerable.Range(0, 60).Select(i => new ChatMessage(i % 2 == 0 ? ChatRole.User : ChatRole.Assistant, $"{i}"))
        );
        await Chats.SummarizeAsync(context, model, cancellationToken);
        context = await context.NextAttemptAsync();
        await Chats.SummarizeAsync(context, model, cancellationToken);

        context = context.NextTurn();
        await Chats.SummarizeAsync(context, model, cancellationToken);

        var summary = $"saw {model.Prompts.ShouldHaveSingleItem().Length}";
        context.Conversation.History.Select(message => message.Text).ShouldBe([summary, .. Enumerable.Range(40, 20).Select(i => $"{i}")]);
        context.Conversation.Changes().ShouldBeNull();
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Of_Agent_Framework_stores_only_its_own_messages(bool isWorkflow)
    {
        var context = new TestAgentContext().InConversation(state: new Visit(7));
        for (var turn = 0; turn < 3; (turn, context) = (turn + 1, context.NextTurn()))
        {
            var reply = await new AIAgentStep<Factory>(new(model, isWorkflow)).ExecuteAsync(
                new() { Prompt = "Hello" },
                context,
                cancellationToken
            );

            var changes = context.Conversation.Changes()!;
            (reply.Text, changes.Replaces, JsonElement.Parse(changes.Added!).GetArrayLength()).ShouldBe(
                ($"saw {(turn * 2) + 1}", false, 2)
            );
            (changes.State ?? "").ShouldNotContain("Hello");
        }

        context.Conversation.State<Visit>().Value.ShouldBe(new Visit(7));
    }

    [Fact]
    public async Task Of_Agent_Framework_does_not_repeat_the_approved_call_of_an_earlier_turn()
    {
        using var calling = new CountingModel(script: prompt => prompt.Length > 1 ? null : [new FunctionCallContent("1", "refund")]);
        var (context, factory) = (new TestAgentContext().InConversation(), new Refunder(calling));
        var question = await Should.ThrowAsync<InputRequiredException>(ExecuteAsync);
        context = await context.NextAttemptAsync(question.QuestionId, true);
        await ExecuteAsync();

        context = context.NextTurn();
        await ExecuteAsync();
        context = context.NextTurn();
        await ExecuteAsync();

        (factory.Refunds, calling.Prompts.Count, context.Conversation.Changes()!.Replaces).ShouldBe((1, 4, false));
        calling.Prompts[^1].SelectMany(message => message.Contents).OfType<FunctionResultContent>().ShouldHaveSingleItem();

        Task ExecuteAsync() => new AIAgentStep<Refunder>(factory).ExecuteAsync(new() { Prompt = "Refund me." }, context, cancellationToken);
    }

    [Fact]
    public async Task Is_held_if_it_can_neither_skip_nor_repeat_the_code_before_a_checkpoint()
    {
        var context = new TestAgentContext { Defaults = "0.5" }.InConversation();
        await ExecuteAsync();
        context = await context.NextAttemptAsync();

        (await Should.ThrowAsync<InputRequiredException>(ExecuteAsync)).Question.ShouldContain("after the last KeepAsync");

        async Task ExecuteAsync()
        {
            context.Kept("attempt", 0).ShouldBe(0);
            context.Conversation.History.Add(new(ChatRole.User, "Go."));
            await context.KeepAsync("attempt", context.Attempt);
        }
    }

    private sealed class Refunder(IChatClient model) : IAIAgentFactory
    {
        public int Refunds { get; private set; }

        public AIAgent Create(AgentContext context)
        {
            var refund = context.Tool(AIFunctionFactory.Create(() => ++Refunds, "refund"), new EffectTool("refund", EffectClass.Keyed));
            return new ChatClientAgent(context.Model(model), tools: [new ApprovalRequiredAIFunction(refund)]);
        }
    }

    private sealed class Factory(IChatClient model, bool isWorkflow) : IAIAgentFactory
    {
        public AIAgent Create(AgentContext context)
        {
            var agent = new ChatClientAgent(
                context.Model(model),
                new ChatClientAgentOptions
                {
                    Name = "helper",
                    ChatHistoryProvider = new InMemoryChatHistoryProvider(new() { StateKey = "own" }),
                }
            );
            return isWorkflow ? AgentWorkflowBuilder.BuildSequential(agent).AsAIAgent() : agent;
        }
    }
}
