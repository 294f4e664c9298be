using System.ComponentModel.DataAnnotations;
using System.Net;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Models.Tests.Agents;

public sealed class The_short_forms
{
    private readonly Shop shop = new();

    public sealed record Item([property: Range(1, 9)] int Count);

    public sealed record Basket(List<Item> Items);

    [Fact]
    public async Task A_tool_loop_journals_a_plain_function_and_asks_before_one_that_requires_approval()
    {
        await using var provider = Shop.Provider(
            Reply.Of(new ToolCallItem("tip", """{"cents":1}"""), new ToolCallItem("tip", """{"cents":2}""")),
            Reply.ToolCall("refund", """{"cents":500}"""),
            Reply.ToolCall("refund", """{"cents":900}""")
        );
        async Task<string> TalkAsync(AgentContext context)
        {
            using var loop = context.ToolLoop(provider.Client(WireFormat.Anthropic));
            AITool[] tools = [AIFunctionFactory.Create(shop.Pay, "tip"), new ApprovalRequiredAIFunction(shop.RefundTool(context))];
            return (await loop.GetResponseAsync("Go.", new ChatOptions { Tools = tools })).Text;
        }

        var context = new TestAgentContext();
        foreach (var (cents, approved) in new[] { (500, true), (900, false) })
        {
            await Should.ThrowAsync<InputRequiredException>(TalkAsync(context));
            context.IsSuspended.ShouldBeTrue();
            context.Question!.Question.ShouldContain($"{cents}");
            context = await context.NextAttemptAsync(context.Question.QuestionId, approved);
        }

        (await TalkAsync(context)).ShouldContain("rejected");
        shop.Refunds.ShouldBe([1, 2, 500]);
        provider.Requests.Count.ShouldBe(4);
    }

    [Fact]
    public async Task A_plain_function_of_a_tool_loop_may_contain_a_read_of_its_own_name()
    {
        await using var provider = Shop.Provider(Reply.ToolCall("find", """{"order":7}"""));
        var context = new TestAgentContext();
        var find = AIFunctionFactory.Create((int order) => context.Read("find", new { order }, _ => Task.FromResult("found")), "find");

        var answer = await context.ToolLoop(provider.Client(WireFormat.OpenAIChat)).GetResponseAsync("Go.", new() { Tools = [find] });

        answer.Text.ShouldContain("found");
    }

    [Fact]
    public async Task An_additional_tool_is_approved_and_made_once_for_each_of_two_equal_calls()
    {
        await using var provider = Shop.Provider(Reply.ToolCall("tip", """{"cents":1}"""), Reply.ToolCall("tip", """{"cents":1}"""));
        Task<ChatResponse> TalkAsync(AgentContext context)
        {
            var loop = context.ToolLoop(provider.Client(WireFormat.OpenAIChat));
            loop.AdditionalTools = [new ApprovalRequiredAIFunction(AIFunctionFactory.Create(shop.Pay, "tip"))];
            return loop.GetResponseAsync("Go.");
        }

        var context = new TestAgentContext();
        for (var call = 0; call < 2; call++)
        {
            context = await context.NextAttemptAsync(
                (await Should.ThrowAsync<InputRequiredException>(TalkAsync(context))).QuestionId,
                true
            );
        }

        await TalkAsync(context);
        shop.Refunds.ShouldBe([1, 1]);
    }

    [Fact]
    public async Task A_hosted_agent_on_a_tool_loop_asks_once_for_an_approval()
    {
        await using var provider = Shop.Provider(Reply.ToolCall("refund", """{"cents":500}"""));
        var step = new AgentFramework.AIAgentStep<When_a_person_is_asked.Factory>(
            new(context => new ChatClientAgent(
                context.ToolLoop(provider.Client(WireFormat.OpenAIChat)),
                tools: [new ApprovalRequiredAIFunction(AIFunctionFactory.Create(shop.Pay, "refund"))]
            ))
        );
        var context = new TestAgentContext();
        var question = await Should.ThrowAsync<InputRequiredException>(step.ExecuteAsync(new() { Prompt = "Go." }, context, default));
        context = await context.NextAttemptAsync(question.QuestionId, true);

        await step.ExecuteAsync(new() { Prompt = "Go." }, context, default);
        await step.ExecuteAsync(new() { Prompt = "Go." }, await context.NextAttemptAsync(), default);

        (shop.Refunds.Count, provider.Requests.Count).ShouldBe((1, 2));
    }

    [Theory, InlineData(false, 3), InlineData(true, 1)]
    public async Task The_last_failure_of_a_read_tool_goes_to_the_model_without_a_long_backoff(bool namesATime, int calls)
    {
        await using var provider = Shop.Provider(Reply.ToolCall("fetch", """{"url":"a"}"""));
        await using var embedded = await Embedded.StartAsync(services =>
            services.ConfigureWorkers(options => options.OutageAllowance = TimeSpan.FromHours(1))
        );
        var fetched = 0;
        string Fetch(string url)
        {
            fetched++;
            throw namesATime
                ? new TransientFailure("HTTP 503.") { RetryAfter = TimeSpan.FromHours(1) }
                : new HttpRequestException(url, null, HttpStatusCode.ServiceUnavailable);
        }

        var run = await embedded.SubmitAsync(async context =>
        {
            var options = new ChatOptions { Tools = [context.ReadTool(Fetch, "fetch")] };
            var answer = await context.ToolLoop(provider.Client(WireFormat.OpenAIChat)).GetResponseAsync("Go.", options);
            return context.AskPerson<bool>("go", "Go on?") ? answer.Text : "";
        });
        await embedded.AnswerAsync(run, true);

        (await embedded.OutputAsync(run)).ShouldContain("HTTP 503.");
        (fetched, provider.Requests.Count).ShouldBe((calls, 2));
    }

    [Fact]
    public async Task A_value_can_be_asked_of_a_tool_loop_and_each_turn_is_priced_once_with_its_cached_tokens()
    {
        var usage = new Usage(100_000, 200) { CachedInput = 98_000 };
        await using var provider = Shop.Provider(
            Reply.ToolCall("count") with
            {
                Usage = usage,
            },
            Reply.Text("""{"count":3}""") with
            {
                Usage = new(1_000, 0),
            }
        );
        await using var embedded = await Embedded.StartAsync();
        var run = await embedded.SubmitAsync(async context =>
        {
            var loop = context.ToolLoop(
                provider.Client(WireFormat.OpenAIChat),
                new(3_000_000, 15_000_000) { CachedInputPerMillion = 300_000 }
            );
            return $"{await context.Ask<Item>(loop, Shop.Prompt, options: new() { Tools = [context.ReadTool(() => 3, "count")] })}";
        });

        (await embedded.OutputAsync(run)).ShouldContain("3");
        (await embedded.JournalAsync(run, "cost_micro_usd")).ShouldBe(["38400", "3000"]);
    }

    [Fact]
    public async Task A_typed_call_returns_the_childs_output()
    {
        await using var embedded = await Embedded.StartAsync();
        var child = embedded.Define(_ => Task.FromResult("found"));

        var run = await embedded.SubmitAsync(async context => (await context.CallAsync<Done>("dig", "agent", child)).Text);

        (await embedded.OutputAsync(run)).ShouldBe("found");
    }

    [Fact]
    public async Task A_typed_call_ignores_members_that_it_does_not_know_and_names_those_that_it_misses()
    {
        var context = new TestAgentContext
        {
            Runs =
            {
                ["more"] = TestAgentContext.Completed("dig", new { text = "a", more = 1 }),
                ["less"] = TestAgentContext.Completed("dig", new { }),
            },
        };

        (await context.CallAsync<Done>("more", "digger", new { })).Text.ShouldBe("a");
        (await Should.ThrowAsync<PermanentFailure>(context.CallAsync<Done>("less", "digger", new { }))).Message.ShouldContain("text");
    }

    [Fact]
    public async Task A_failure_has_the_providers_code_as_a_member()
    {
        await using var provider = ScriptedProvider.Start(request =>
            request.ResponseSchema is null ? Reply.Error(ProviderError.ContextTooLong) : Reply.Truncated("{")
        );
        var (context, model) = (new TestAgentContext(), provider.Client(WireFormat.OpenAIChat));

        (await Should.ThrowAsync<EffectFailure>(context.Ask(model, Shop.Prompt))).ProviderCode.ShouldBe("context_length_exceeded");
        (await Should.ThrowAsync<EffectFailure>(context.Ask<Item>(model, Shop.Prompt))).ProviderCode.ShouldBe("length");
    }

    [Theory, InlineData(false, "completed"), InlineData(true, "failed")]
    public async Task A_steps_input_is_validated_in_depth_only_on_request(bool nested, string status)
    {
        await using var embedded = await Embedded.StartAsync(services =>
            services.AddAgent<Packer>("packer", agent => agent.ValidateNestedInput = nested)
        );

        var run = await embedded.Runs.SubmitAsync(Plan.Named("pack").Step("pack", "packer", new Basket([new Item(0)])));

        (await embedded.EndAsync(run)).Status.ShouldBe(status);
    }

    internal sealed class Packer : IAgent<Basket, Done>
    {
        public Task<Done> ExecuteAsync(Basket input, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(new Done(""));
    }
}
