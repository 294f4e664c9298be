using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Coordination.AgentFramework;
using Coordination.Contracts;
using Coordination.TestHost.Tests.Hosting;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Approvals;

public sealed class A_tool_with_an_approval
{
    private const string Small = """{"order":"a","cents":100}""";
    private const string Large = """{"order":"b","cents":900}""";
    private static readonly EffectTool Refund = new("refund", EffectClass.Irreversible) { Scope = ["order"] };
    private readonly ConcurrentQueue<int> paid = new();

    [Theory]
    [InlineData("loop")]
    [InlineData("plain")]
    [InlineData("parallel")]
    [InlineData("streamed")]
    [InlineData("direct")]
    public async Task Asks_only_above_its_threshold_and_only_once_for_a_scope(string way)
    {
        var context = new TestAgentContext { StrictReplay = true };
        Task<string> RunAsync() => TalkAsync(context, way, RefundTool(context), [Small, Large], [Large]);

        var question = await Should.ThrowAsync<InputRequiredException>(RunAsync());

        paid.ShouldBe([100]);
        (question.Assignee, question.OpenFor).ShouldBe(("finance", TimeSpan.FromDays(2)));
        $"{question.Subject}".ShouldBe($$"""{"tool":"refund","arguments":{{Large}}}""");
        context = await context.NextAttemptAsync(question.QuestionId, true);
        await RunAsync();
        paid.ShouldBe([100, 900]);
    }

    [Theory]
    [InlineData("""{"order":"a","cents":"900"}""", 900)]
    [InlineData("""{"order":"a","cents":900,"Cents":1}""", 900)]
    [InlineData("""{"order":"a","Cents":1}""", 1_000)]
    [InlineData("""{"order":"a"}""", 1_000)]
    public async Task Judges_and_shows_the_value_that_the_function_gets(string arguments, int cents)
    {
        var context = new TestAgentContext();

        var question = await Should.ThrowAsync<InputRequiredException>(TalkAsync(context, "loop", RefundTool(context), [arguments]));

        question.Subject!.Value.GetProperty("arguments").GetProperty("cents").GetInt32().ShouldBe(cents);
        context = await context.NextAttemptAsync(question.QuestionId, true);
        await TalkAsync(context, "loop", RefundTool(context), [arguments]);
        paid.ShouldBe([cents]);
    }

    [Theory]
    [InlineData(Small, false)]
    [InlineData(Large, true)]
    [InlineData("""{"order":"a"}""", true)]
    [InlineData("""{"order":"a","cents":null}""", true)]
    [InlineData("""{"order":"a","cents":"many"}""", true)]
    [InlineData("""{"order":"a","cents":1,"CENTS":900}""", true)]
    public async Task Without_a_method_asks_unless_the_argument_is_unambiguous(string arguments, bool asks)
    {
        var context = new TestAgentContext();
        var tool = context.Tool(new Remote(AIFunctionFactory.Create(RefundAsync, "refund")), Refund, Above(500));

        await Record.ExceptionAsync(() => TalkAsync(context, "loop", tool, [arguments]));

        (context.IsSuspended, paid.IsEmpty).ShouldBe((asks, asks));
    }

    [Fact]
    public async Task Tells_the_model_of_unreadable_arguments_and_asks_if_its_predicate_throws()
    {
        var context = new TestAgentContext();
        var tool = RefundTool(context, new((string order) => order[7] == 'x'));

        (await TalkAsync(context, "direct", tool, ["""{"order":"a","cents":"many"}"""])).ShouldContain("does not fit");
        await Should.ThrowAsync<InputRequiredException>(TalkAsync(context, "direct", tool, [Small]));

        paid.ShouldBeEmpty();
    }

    [Fact]
    public void Refuses_a_predicate_that_does_not_fit_its_function()
    {
        string Refusal(Delegate when) => Should.Throw<ArgumentException>(() => RefundTool(new TestAgentContext(), new(when))).Message;

        Refusal((int amount) => amount > 500).ShouldContain("'amount'");
        Refusal((byte cents) => cents > 50).ShouldContain("Use the function's type");
        Refusal((int cents) => cents).ShouldContain("returns bool");
    }

    [Theory]
    [InlineData(true, 5_000)]
    [InlineData(false, 5_000)]
    [InlineData(true, null)]
    public async Task Keeps_a_rejection_when_a_deployment_raises_or_removes_the_threshold(bool isStrict, int? threshold)
    {
        var context = new TestAgentContext { StrictReplay = isStrict };
        await Should.ThrowAsync<InputRequiredException>(TalkAsync(context, "loop", RefundTool(context), [Large]));

        context = await context.NextAttemptAsync();
        await Should.ThrowAsync<InputRequiredException>(TalkAsync(context, "loop", RefundTool(context, Above(threshold)), [Large]));
        context = await context.NextAttemptAsync(context.Question!.QuestionId, false);

        (await TalkAsync(context, "loop", RefundTool(context, Above(threshold)), [Large])).ShouldContain("rejected");
        paid.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(true, 5_000)]
    [InlineData(true, null)]
    [InlineData(false, null)]
    public async Task Replays_a_call_that_was_made_when_a_deployment_lowers_or_adds_the_threshold(bool isStrict, int? threshold)
    {
        var context = new TestAgentContext { StrictReplay = isStrict };
        await TalkAsync(context, "loop", RefundTool(context, Above(threshold)), [Large]);

        for (var replay = 0; replay < 2; replay++)
        {
            context = await context.NextAttemptAsync();
            (await TalkAsync(context, "loop", RefundTool(context), [Large])).ShouldContain("paid");
        }

        paid.ShouldBe([900]);
    }

    [Fact]
    public async Task Is_not_covered_by_the_approval_of_an_enclosing_tool()
    {
        var context = new TestAgentContext();
        Task<string> RunAsync()
        {
            var outer = AIFunctionFactory.Create(() => TalkAsync(context, "direct", RefundTool(context), [Large]), "outer");
            return TalkAsync(context, "loop", new ApprovalRequiredAIFunction(outer), ["{}"]);
        }

        context = await context.NextAttemptAsync((await Should.ThrowAsync<InputRequiredException>(RunAsync())).QuestionId, true);

        (await Should.ThrowAsync<InputRequiredException>(RunAsync())).Question.ShouldContain("refund");
        paid.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public async Task Asks_once_in_a_hosted_agent(bool hasLoop, bool isMarked)
    {
        AIAgent Create(AgentContext context) =>
            new ChatClientAgent(
                hasLoop
                    ? context.ToolLoop(
                        new Model([
                            [Large],
                        ])
                    )
                    : context.Model(
                        new Model([
                            [Large],
                        ])
                    ),
                name: "desk",
                tools: [isMarked ? new ApprovalRequiredAIFunction(RefundTool(context)) : RefundTool(context)]
            );
        await using var test = await CoordinationTestHost.StartAsync(c => c.Services.AddSingleton(Create).AddAIAgent<Factory>("desk"));
        var run = await test.Runs.SubmitAsync(
            new AgentContract<AIAgentRequest, AIAgentReply>("desk"),
            new AIAgentRequest { Prompt = "Refund." }
        );

        await test.AdvanceAsync(TimeSpan.Zero);
        var question = (await test.Runs.GetQuestionsAsync(run)).ShouldHaveSingleItem();
        await test.AnswerAsync(run, question.QuestionId, true);

        question.Assignee.ShouldBe("finance");
        (await test.RunToEndAsync(run)).Run.Missing.ShouldBeEmpty();
        paid.ShouldBe([900]);
    }

    [Fact]
    public async Task Applies_its_default_and_fails_a_compensation_with_the_cause()
    {
        Task<string> WorkAsync(string job, AgentContext context, CancellationToken token) =>
            job == "fail" ? throw new PermanentFailure("No.") : TalkAsync(context, "plain", RefundTool(context), [Large]);
        await using var test = await Scripted.StartAsync(WorkAsync, configure: c => c.Services.AddAgent<Undoing>("undoing"));
        var run = await test.Runs.SubmitAsync(
            Plan.Named("two")
                .Step("one", "undoing", new Job("work"), compensateWith: "undoing")
                .Step("two", "scripted", new Job("fail"), after: ["one"])
        );

        (await test.RunToEndAsync(run)).NotCompensated.ShouldBe(["one"]);

        paid.ShouldBeEmpty();
        var errors = await Should.ThrowAsync<RunFailure>(test.RunToEndAsync(new RunHandle<Note>(run)));
        errors.ToString().ShouldContain("a compensation cannot ask");
    }

    private static ToolApproval? Above(int? threshold) => threshold is null ? null : new((int cents) => cents > threshold);

    private AIFunction RefundTool(AgentContext context)
    {
        var approval = new ToolApproval((int cents) => cents > 500) { Assignee = "finance", Default = (TimeSpan.FromDays(2), false) };
        var refund = context.Tool(AIFunctionFactory.Create(RefundAsync, "refund"), Refund, approval);
        return refund;
    }

    private AIFunction RefundTool(AgentContext context, ToolApproval? approval) =>
        context.Tool(AIFunctionFactory.Create(RefundAsync, "refund"), Refund, approval);

    private Task<string> RefundAsync(string order, int cents = 1_000)
    {
        paid.Enqueue(cents);
        return Task.FromResult($"paid {order}");
    }

    /// <summary>Makes the calls of each answer, and returns their results.</summary>
    private static async Task<string> TalkAsync(AgentContext context, string way, AIFunction tool, params string[][] answers)
    {
        if (way == "direct")
        {
            var results = "";
            foreach (var call in answers.SelectMany(calls => calls))
                results += await tool.InvokeAsync(new(Parse(call)));
            return results;
        }

        using var model = new Model(answers);
        using var client = way is "loop" or "streamed" ? context.ToolLoop(model) : new FunctionInvokingChatClient(context.Model(model));
        client.AllowConcurrentInvocation = way == "parallel";
        var options = new ChatOptions { Tools = [tool] };
        return way == "streamed"
            ? (await client.GetStreamingResponseAsync("Refund.", options).ToChatResponseAsync()).Text
            : (await client.GetResponseAsync("Refund.", options)).Text;
    }

    private static Dictionary<string, object?> Parse(string json) => JsonSerializer.Deserialize<Dictionary<string, object?>>(json)!;

    public sealed class Factory(Func<AgentContext, AIAgent> create) : IAIAgentFactory
    {
        public AIAgent Create(AgentContext context) => create(context);
    }

    public sealed class Undoing(Script script) : ICompensatingAgent<Job, Note>
    {
        public async Task<Note> ExecuteAsync(Job input, AgentContext context, CancellationToken cancellationToken) =>
            new(await script(input.Name, context, cancellationToken));

        public Task CompensateAsync(Job input, Note output, AgentContext context, CancellationToken cancellationToken) =>
            script(input.Name, context, cancellationToken);
    }

    private sealed class Remote(AIFunction inner) : DelegatingAIFunction(inner)
    {
        public override System.Reflection.MethodInfo? UnderlyingMethod => null;
    }

    /// <summary>Calls its only tool with the arguments of each answer, and then repeats the results.</summary>
    private sealed class Model(string[][] answers) : IChatClient
    {
        public Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        )
        {
            var results = messages.Where(message => message.Role == ChatRole.Tool).ToList();
            var turn = results.Count;
            List<AIContent> contents =
                turn < answers.Length
                    ?
                    [
                        .. answers[turn]
                            .Select((call, i) => new FunctionCallContent($"call-{turn}-{i}", options!.Tools![0].Name, Parse(call))),
                    ]
                    :
                    [
                        new TextContent(
                            string.Join(
                                ' ',
                                results.SelectMany(one => one.Contents).OfType<FunctionResultContent>().Select(one => one.Result)
                            )
                        ),
                    ];
            return Task.FromResult(
                new ChatResponse(new ChatMessage(ChatRole.Assistant, contents))
                {
                    FinishReason = turn < answers.Length ? ChatFinishReason.ToolCalls : ChatFinishReason.Stop,
                }
            );
        }

        public async IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            [EnumeratorCancellation] CancellationToken cancellationToken = default
        )
        {
            foreach (var update in (await GetResponseAsync(messages, options, cancellationToken)).ToChatResponseUpdates())
                yield return update;
        }

        public object? GetService(Type serviceType, object? serviceKey = null) => null;

        public void Dispose() { }
    }
}
