using Coordination.AgentFramework;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;

namespace Coordination.Models.Tests.Turns;

/// <summary>In the notation of histories, u is the user's text, t the model's, c1 a call, r1 its result, ?1 a request for its approval and !1 the response.</summary>
[Trait("tier", "wide")]
public sealed class A_history_that_a_provider_would_refuse
{
    private static readonly (string Left, string Stored)[] Faults =
    [
        ("r1 t u t", "u c1 r1 t u t"),
        ("u c1 t u t", "u c1+t r1 u t"),
        ("u c1+c2 r2 t", "u c1+c2 r1+r2 t"),
        ("u c1 r1 r1 t", "u c1 r1 t"),
        ("u c1+c1 r1 t", "u c1 r1 t"),
        ("u c1 u r1 t", "u c1 r1 u t"),
        ("u c1+c2 r2 u r1 t", "u c1+c2 r1+r2 u t"),
        ("u c1 r1 t u c2 r1+r2 t", "u c1 r1 t u c2 r2 t"),
        ("u ?1 u t", "u t u t"),
    ];

    public static TheoryData<string, string> Cases => new(Faults);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory, MemberData(nameof(Cases))]
    public void Is_repaired_when_it_is_stored_or_refused_under_strict_checks(string left, string stored)
    {
        var next = Leaving(left, isStrict: false).NextTurn().Conversation;

        Write(next.History).ShouldBe(stored);
        next.Changes().ShouldBeNull();
        Should.Throw<PermanentFailure>(Leaving(left, isStrict: true).NextTurn).Message.ShouldContain("history");
    }

    [Theory]
    [InlineData("t u t")]
    [InlineData("u c1+c2 r2 r1 t u c1 r1 t")]
    [InlineData("u c1")]
    [InlineData("u c1+c2 r1")]
    [InlineData("u ?1")]
    [InlineData("u ?1+?2 !1")]
    [InlineData("u ?1 !1 c1 r1 t")]
    public void Is_not_seen_in_a_correct_one(string left) =>
        Write(Leaving(left, isStrict: true).NextTurn().Conversation.History).ShouldBe(left);

    [Theory]
    [InlineData("t", "c1 r1 t", "u t c1 r1 t")]
    [InlineData("u c1", "r1 t", "u c1 r1 t")]
    [InlineData("u c1+c2 r1", "r2 t", "u c1+c2 r1 r2 t")]
    [InlineData("u c1 t", "r1 t", "u c1+t r1 t")]
    [InlineData("u ?1", "!1 c1 r1 t", "u ?1 !1 c1 r1 t")]
    [InlineData("u c1", "u t", "u c1 r1 u t")]
    [InlineData("r1 t", "u t", "u c1 r1 t u t")]
    public void Never_fails_a_later_turn_even_under_strict_checks(string earlier, string added, string stored)
    {
        var context = new TestAgentContext { StrictChecks = true }.InConversation(Read(earlier));
        Read(added).ForEach(context.Conversation.History.Add);

        Write(context.NextTurn().Conversation.History).ShouldBe(stored);
    }

    [Fact]
    public void Keeps_every_result_in_the_tools_role_and_takes_a_late_one_for_its_placeholder()
    {
        var context = Leaving("r1 t u c2 u t", isStrict: false).NextTurn();
        context.Conversation.History.Add(Read("r2")[0]);
        context.Conversation.History.Add(new(ChatRole.Tool, [new FunctionResultContent("call2", "paid again")]));

        var history = context.NextTurn().Conversation.History;

        Write(history).ShouldStartWith("u c1 r1 t u c2 r2 u t c");
        history
            .Where(message => message.Role == ChatRole.Tool)
            .Select(message => ((FunctionResultContent)message.Contents.Single()).Result)
            .ShouldBe(["paid 1", "paid 2", "paid again"]);
    }

    [Fact]
    public void Loses_the_copy_of_an_answer_that_was_added_twice()
    {
        var (context, answer) = (Leaving("u", isStrict: false), Read("c1 r1"));
        answer.Concat(answer).ToList().ForEach(context.Conversation.History.Add);

        Write(context.NextTurn().Conversation.History).ShouldBe("u c1 r1");
    }

    [Theory, InlineData(WireFormat.OpenAIChat), InlineData(WireFormat.OpenAIResponses), InlineData(WireFormat.Anthropic)]
    public async Task Recovers_in_the_next_turn_if_it_is_stored_already(WireFormat format)
    {
        await using var provider = ScriptedProvider.Start(request =>
            request.UserTexts[^1] == "Think." ? Testing.Providers.Reply.Of(new ReasoningItem("Hm."))
            : request.UserTexts[^1] == "Hush." ? Testing.Providers.Reply.Text("")
            : Testing.Providers.Reply.Text("Done.")
        );
        using var model = provider.Client(format, settings: new() { Stateless = true });
        foreach (var left in Faults.Select(fault => fault.Left).Append("u c1").Append("u c1+c2 r1").Append("u ?1"))
        {
            var context = new TestAgentContext { StrictChecks = true }.InConversation(Read(left));
            await SayAsync(context, "Hello.");

            provider.Requests[^1].Body.Contains("paid").ShouldBe(left.Contains('r'), left);
            context.NextTurn();
        }

        var turn = new TestAgentContext { StrictChecks = true }.InConversation();
        foreach (var text in new[] { "Think.", "Hush.", "Hello." })
        {
            await SayAsync(turn, text);
            turn = turn.NextTurn();
        }

        provider.Refusals.ShouldBeEmpty();

        async Task SayAsync(AgentContext context, string text)
        {
            var history = context.Conversation.History;
            history.Add(new(ChatRole.User, text));
            history.AddMessages(await context.ToolLoop(model).GetResponseAsync(history, cancellationToken: Token));
        }
    }

    [Fact]
    public async Task Of_any_shape_is_accepted_with_all_its_results_and_needs_one_repair_only()
    {
        await using var provider = ScriptedProvider.Start(_ => Testing.Providers.Reply.Text("Done."));
        var models = ScriptedProvider.Formats.Select(format => provider.Client(format, settings: new() { Stateless = true })).ToList();
        string[] messages = ["u", "t", "c1", "c2", "c1+c2", "c3+c3", "r1", "r2", "r2+r1", "r3", "?4"];
        var random = new Random(1);
        for (var i = 0; i < 150; i++)
        {
            var left = string.Join(' ', random.GetItems(messages, random.Next(1, 8))) + " u";

            var next = Leaving(left, isStrict: false).NextTurn().Conversation;

            // The prompt bypasses the context, which would repair it again.
            await Should.NotThrowAsync(() => models[i % models.Count].GetResponseAsync(next.History, cancellationToken: Token), left);
            next.Changes().ShouldBeNull(left);
            foreach (var id in "123".Where(id => left.Contains($"r{id}")))
                provider.Requests[^1].Body.ShouldContain($"paid {id}", customMessage: left);
        }
    }

    [Theory]
    [InlineData("aws.bedrock", "t u", null, "u t u")]
    [InlineData("openai", "t u c1 r1 u c1 r1", null, "t u c1 r1 u c1 r1")]
    [InlineData("openai", "r1 u", "stored", "r1 u")]
    [InlineData("openai", "r1", null, "r1")]
    public async Task Is_sent_as_its_provider_needs_it(string provider, string history, string? conversationId, string sent)
    {
        using var model = new CountingModel(provider);
        var context = new TestAgentContext().InConversation(Read(history));

        await context.Ask(model, context.Conversation.History, new ChatOptions { ConversationId = conversationId });

        Write(model.Prompts[0]).ShouldBe(sent);
    }

    [Fact]
    public async Task Reaches_Anthropic_with_distinct_call_ids()
    {
        using var model = new CountingModel("anthropic");
        var context = new TestAgentContext().InConversation(Read("u c1 r1 t u c1 r1"));

        await context.Ask(model, context.Conversation.History);

        var contents = model.Prompts[0].SelectMany(message => message.Contents).ToList();
        var ids = contents.OfType<FunctionCallContent>().Select(call => call.CallId).ToList();
        ids.ShouldBeUnique();
        contents.OfType<FunctionResultContent>().Select(result => result.CallId).ShouldBe(ids);
    }

    [Fact]
    public async Task Is_repaired_for_a_hosted_agent_whose_own_approvals_are_no_fault()
    {
        using var model = new CountingModel(script: prompt =>
            prompt[^1].Text == "Refund me." ? [new FunctionCallContent("1", "refund")] : null
        );
        var context = new TestAgentContext { StrictChecks = true }.InConversation(Read("r7 t"));
        var question = await Should.ThrowAsync<InputRequiredException>(ExecuteAsync);
        context = await context.NextAttemptAsync(question.QuestionId, true);

        await ExecuteAsync();

        Write(model.Prompts[0]).ShouldBe("u c7 r7 t u");
        Write(context.NextTurn().Conversation.History).ShouldEndWith("c1 r1 t");

        Task ExecuteAsync() => new AIAgentStep<Refunder>(new(model)).ExecuteAsync(new() { Prompt = "Refund me." }, context, Token);
    }

    [Fact]
    public async Task Marks_the_turn_that_left_it()
    {
        await using var host = await Embedded.StartAsync(defaults: "0.5");
        var job = host.Define(context =>
        {
            Read("r1 t").ForEach(context.Conversation.History.Add);
            return Task.FromResult("");
        });

        var turn = await host.Runs.Conversation(new Contracts.AgentContract<Job, Done>("agent"), "ada").SendAsync(job, "1");

        (await host.EndAsync(turn)).Status.ShouldBe(RunInfo.Completed);
        (await host.JournalAsync(turn, "tool")).ShouldContain("warning");
        string.Concat(await host.JournalAsync(turn, "detail")).ShouldNotContain("paid");
    }

    private static TestAgentContext Leaving(string history, bool isStrict)
    {
        var context = new TestAgentContext { StrictChecks = isStrict }.InConversation();
        Read(history).ForEach(context.Conversation.History.Add);
        return context;
    }

    private static List<ChatMessage> Read(string history) =>
        [
            .. history
                .Split(' ')
                .Select(message => new ChatMessage(
                    message[0] switch
                    {
                        'u' or '!' => ChatRole.User,
                        'r' => ChatRole.Tool,
                        _ => ChatRole.Assistant,
                    },
                    [.. message.Split('+').Select(ContentOf)]
                )),
        ];

    private static AIContent ContentOf(string word)
    {
        var call = new FunctionCallContent($"call{word[1..]}", "refund", new Dictionary<string, object?>());
        return word[0] switch
        {
            'c' => call,
            'r' => new FunctionResultContent(call.CallId, $"paid {word[1..]}"),
            '?' => new ToolApprovalRequestContent(call.CallId, call),
            '!' => new ToolApprovalResponseContent(call.CallId, approved: true, call),
            _ => new TextContent("Some text."),
        };
    }

    private static string Write(IEnumerable<ChatMessage> history) =>
        string.Join(
            ' ',
            history.Select(message =>
                string.Join(
                    '+',
                    message.Contents.Select(content =>
                        content switch
                        {
                            FunctionCallContent call => $"c{call.CallId[^1]}",
                            FunctionResultContent result => $"r{result.CallId[^1]}",
                            ToolApprovalRequestContent request => $"?{request.ToolCall.CallId[^1]}",
                            ToolApprovalResponseContent response => $"!{response.ToolCall.CallId[^1]}",
                            _ => message.Role == ChatRole.User ? "u" : "t",
                        }
                    )
                )
            )
        );

    private sealed class Refunder(IChatClient model) : IAIAgentFactory
    {
        public AIAgent Create(AgentContext context)
        {
            var refund = context.Tool(AIFunctionFactory.Create(() => "paid", "refund"), new EffectTool("refund", EffectClass.Keyed));
            return new ChatClientAgent(context.Model(model), tools: [new ApprovalRequiredAIFunction(refund)]);
        }
    }
}
