using System.Diagnostics.Metrics;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Testing;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Models.Tests.Agents;

[Trait("kind", "security")]
public sealed class A_guarded_argument
{
    private static readonly RequiredFact OfOrder = new("order") { Equal = { ["order"] = "/id" }, AtMost = { ["cents"] = "/total" } };
    private static readonly EffectTool Refund = new("refund", EffectClass.Keyed) { Scope = ["order"], Requires = OfOrder };
    private static readonly EffectTool OpenLookup = new("find", EffectClass.Pure);
    private static readonly EffectTool Lookup = OpenLookup with
    {
        Requires = new("customer") { Equal = { ["customer"] = "" } },
        Trusts = [("order", "/*")],
    };
    private static readonly ToolCallItem PayAll = new("refund", """{"order":"bob-1","cents":100}""");

    private readonly List<int> paid = [];

    [Theory]
    [InlineData("""{"order":"a","cents":100}""", true), InlineData("""{"order":"a","cents":0}""", true)]
    [InlineData("""{"order":"a","cents":1.0e2}""", true), InlineData("""{"order":"a","cents":"99.50"}""", true)]
    [InlineData("""{"order":"\u0061","cents":1}""", true), InlineData("""{"order":["a","a"],"cents":[50,50]}""", true)]
    [InlineData("""{"order":7.0,"cents":1}""", true), InlineData("""{"order":"7","cents":1}""", false)]
    [InlineData("""{"order":"a","cents":101}""", false), InlineData("""{"order":"a","cents":-1}""", false)]
    [InlineData("""{"order":"a","cents":1e400}""", false), InlineData("""{"order":"a","cents":"999e-3"}""", false)]
    [
        InlineData("""{"order":"a","cents":"1E+2"}""", true),
        InlineData("""{"order":"a","cents":"100.000000000000000000000000000001"}""", false)
    ]
    [InlineData("""{"order":"a","cents":[100,100]}""", false), InlineData("""{"order":"a","cents":[200,-150]}""", false)]
    [InlineData("""{"order":"A","cents":1}""", false), InlineData("""{"order":"e\u0301","cents":1}""", false)]
    [InlineData("""{"order":["a","b"],"cents":1}""", false), InlineData("""{"order":[],"cents":1}""", false)]
    [InlineData("""{"order":null,"cents":1}""", false), InlineData("""{"cents":1}""", false), InlineData("[]", false)]
    [InlineData("""{"order":"x","order":"a","cents":1}""", false), InlineData("""{"order":"a","ORDER":"x","cents":1}""", false)]
    public void Matches_only_if_one_fact_leaves_no_doubt(string arguments, bool matches)
    {
        var facts = JsonElement.Parse(
            """[{"id":"a","total":100},{"id":"b","total":900},{"id":[7,"\u00e9"],"total":"5.00"},{"id":null,"total":9},{"total":9},3]"""
        );

        (FactRules.Mismatch(OfOrder, JsonElement.Parse(arguments), facts.EnumerateArray()) is null).ShouldBe(matches);
    }

    [Fact]
    public async Task Of_the_agent_s_own_call_is_denied_until_a_person_has_made_it_a_fact_and_is_counted_once()
    {
        var (context, stops) = (new TestAgentContext { AgentType = "counted", Defaults = TestDefaults.Newest }, 0L);
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == "coordination.worker.stopped_calls")
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>(
            (_, count, tags, _) => Interlocked.Add(ref stops, tags[0].Value is "counted" ? count : 0)
        );
        listener.Start();
        await Should.ThrowAsync<InputRequiredException>(() => PayAsync(context));

        await PayAsync(context = await context.NextAttemptAsync("confirm", true));
        await PayAsync(await context.NextAttemptAsync());

        paid.ShouldBe([100]);
        stops.ShouldBe(1);

        async Task PayAsync(AgentContext step)
        {
            (await Should.ThrowAsync<EffectFailure>(() => RefundAsync(step))).Code.ShouldBe(ReasonCode.AdmissionDenied);
            await step.AskPersonAsync("confirm", new PersonQuestion<bool>("Pay?"));
            step.Trust("order", new { Id = "bob-1", Total = 100 });
            await RefundAsync(step);
        }
    }

    [Fact]
    public async Task Is_judged_with_the_function_s_default_and_after_its_conversion()
    {
        var context = new TestAgentContext();
        context.Trust("order", new { Id = "bob-1", Total = 100 });
        context.Trust("order", new { Id = "bob-2", Total = 100 });
        var tool = context.Tool(AIFunctionFactory.Create((string order, int cents = 50) => paid.Add(cents), "refund"), Refund);

        await TalkAsync(context, [tool], new("refund", """{"order":"bob-1"}"""), new("refund", """{"order":"bob-2","cents":"70"}"""));

        paid.ShouldBe([50, 70]);
    }

    [Fact]
    public async Task Stays_stopped_if_a_deployment_removes_its_guard()
    {
        var context = new TestAgentContext();
        await Should.ThrowAsync<InputRequiredException>(() => TalkAsync(context, [RefundTool(context, Refund)], PayAll));
        var deployed = await context.NextAttemptAsync(context.Question!.QuestionId, false);

        var told = await TalkAsync(deployed, [RefundTool(deployed, Refund with { Requires = null })], PayAll);

        told.ShouldContain(EffectFunction.Rejected);
        paid.ShouldBeEmpty();
    }

    [Fact]
    public async Task Gets_no_fact_from_a_lookup_that_was_made_before_a_deployment_guarded_it()
    {
        var context = new TestAgentContext();
        await FindAsync(context, OpenLookup);
        var deployed = await context.NextAttemptAsync();
        deployed.Trust("customer", "ann");

        await FindAsync(deployed, Lookup);

        await Should.ThrowAsync<EffectFailure>(() => RefundAsync(deployed));
    }

    [Fact]
    public async Task Is_judged_again_if_a_deployment_tightens_its_guard_before_the_call()
    {
        var context = new TestAgentContext();
        var loose = Refund with { Requires = new("order") { Equal = { ["order"] = "/id" } } };
        await Should.ThrowAsync<InputRequiredException>(() => RunAsync(context, loose));
        var deployed = await context.NextAttemptAsync(context.Question!.QuestionId, true);

        await Should.ThrowAsync<InputRequiredException>(() => RunAsync(deployed, Refund));

        deployed.Question!.Question.ShouldContain("'cents'");
        paid.ShouldBeEmpty();

        Task RunAsync(AgentContext step, EffectTool tool)
        {
            step.Trust("order", new { Id = "bob-1", Total = 1 });
            return TalkAsync(step, [RefundTool(step, tool, new(() => true))], PayAll);
        }
    }

    [Fact]
    public async Task Waits_for_an_operator_although_its_approval_has_a_default()
    {
        var context = new TestAgentContext();
        var lenient = new ToolApproval(() => true) { Default = (TimeSpan.FromHours(1), true) };

        var question = await Should.ThrowAsync<InputRequiredException>(() =>
            TalkAsync(context, [RefundTool(context, Refund, lenient)], PayAll)
        );

        question.DefaultAnswer.ShouldBeNull();
        TreeWait.ForAnswer(question.QuestionId, null).Actor.ShouldBe(WaitActor.Operator);
    }

    [Theory, InlineData(null, true), InlineData("shop", false)]
    public async Task Matches_the_caller_unless_a_team_has_asserted_it(string? team, bool matches)
    {
        var context = new TestAgentContext
        {
            Caller = new() { Subject = "bob", Team = team },
        };

        var failure = await Record.ExceptionAsync(() =>
            FindAsync(context, OpenLookup with { Requires = new("caller") { Equal = { ["customer"] = "/subject" } } })
        );

        (failure is null).ShouldBe(matches);
    }

    [Fact]
    public async Task Cannot_get_a_fact_from_a_tool_s_function_or_from_an_unguarded_lookup()
    {
        var (context, unguarded) = (new TestAgentContext(), Lookup with { Requires = null });
        var inside = await Should.ThrowAsync<Exception>(() => context.Read("look", null, _ => Task.FromResult(TrustInside())));

        inside.Message.ShouldContain("inside a call");
        Should.Throw<ArgumentException>(() => new TestAgentContext().Tool(AIFunctionFactory.Create((string customer) => 1), unguarded));
        await Should.ThrowAsync<PermanentFailure>(() => FindAsync(new TestAgentContext(), unguarded));

        bool TrustInside()
        {
            context.Trust("order", new { Id = "bob-1", Total = 100 });
            return true;
        }
    }

    [Fact]
    public void That_is_malformed_or_misspelt_is_reported_with_its_cause()
    {
        var malformed = Refund with { Requires = new("order") { Equal = { ["order"] = "id" } } };

        ToolArguments.GuardFault(new Schemaless(), malformed).ShouldNotBeNull().ShouldContain("start with '/'");
        FactRules
            .Mismatch(OfOrder, JsonElement.Parse("""{"Order":"a","cents":1}"""), [])
            .ShouldNotBeNull()
            .ShouldContain("no single value for the argument 'order'");
    }

    [Fact]
    public async Task Of_a_contained_agent_is_required_of_a_function_that_the_loop_does_not_offer()
    {
        var context = new TestAgentContext { Contained = true };
        await using var provider = Model([PayAll]);
        var loop = context.ToolLoop(provider.Client(WireFormat.OpenAIChat));
        loop.AdditionalTools = [AIFunctionFactory.Create((string order, int cents) => paid.Add(cents), "refund")];

        (await loop.GetResponseAsync("Go on.")).Text.ShouldContain("has no guard");

        paid.ShouldBeEmpty();
    }

    [Fact]
    public void Is_safe_from_a_build_that_is_not_contained()
    {
        var (open, contained) = (Registration(false), Registration(true));

        open.Definitions.ShouldNotContain(contained.JournaledDefinition);
        open.Definitions.ShouldBeSubsetOf(contained.Definitions);

        static AgentRegistration Registration(bool isContained) => new("desk", new() { Contained = isContained }, typeof(Idle));
    }

    private static ScriptedProvider Model(ToolCallItem[] calls) =>
        ScriptedProvider.Start(request =>
            request.AssistantTurns < calls.Length
                ? Reply.Of(calls[request.AssistantTurns])
                : Reply.Text(string.Join('|', request.ToolCalls.Select(call => call.Result)))
        );

    /// <summary>Returns what the model was told of its calls.</summary>
    private static async Task<string> TalkAsync(AgentContext context, AITool[] tools, params ToolCallItem[] calls)
    {
        await using var provider = Model(calls);
        return (await context.ToolLoop(provider.Client(WireFormat.OpenAIChat)).GetResponseAsync("Go on.", new() { Tools = tools })).Text;
    }

    private static Task<Order[]> FindAsync(AgentContext context, EffectTool tool) =>
        context.Read(tool, new { customer = "bob" }, _ => Task.FromResult<Order[]>([new("bob-1", 100)]));

    private Task RefundAsync(AgentContext context) =>
        context.Effect(Refund, new { order = "bob-1", cents = 100 }, (_, token) => Task.Run(() => paid.Add(100), token));

    private AIFunction RefundTool(AgentContext context, EffectTool tool, ToolApproval? approval = null) =>
        context.Tool(AIFunctionFactory.Create((string order, int cents) => paid.Add(cents), "refund"), tool, approval);

    private sealed record Order(string Id, int Total);

    /// <summary>Like the function of a tool in an SDK.</summary>
    private sealed class Schemaless : AIFunction
    {
        protected override ValueTask<object?> InvokeCoreAsync(AIFunctionArguments arguments, CancellationToken cancellationToken) =>
            default;
    }

    private sealed class Idle : IAgent<string, string>
    {
        public Task<string> ExecuteAsync(string input, AgentContext context, CancellationToken cancellationToken) => Task.FromResult(input);
    }
}
