using Coordination.AgentFramework;
using Coordination.Contracts;
using Coordination.Models.Tests.Agents;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Models.Tests.Backends;

[Trait("tier", "wide")]
public sealed class When_a_model_has_a_fallback
{
    public sealed record Amount(int Cents);

    private static readonly CancellationToken Token = CancellationToken.None;

    [Theory, Trait("req", "UPS-07")]
    [InlineData(ProviderError.ServerError)]
    [InlineData(ProviderError.Overloaded)]
    [InlineData(ProviderError.QuotaExhausted)]
    public async Task It_answers_under_its_own_name_and_price_as_one_call_that_a_replay_does_not_repeat(ProviderError error)
    {
        await using var down = ScriptedProvider.Start(_ => Reply.Error(error));
        await using var spare = ScriptedProvider.Start(_ => Reply.Text("spare"));
        await using var worker = await Fleet.StartAsync();
        var chain = down.Client(WireFormat.OpenAIChat).Or(spare.Client(WireFormat.Anthropic).AtBackend("spare", ModelPrice.FromUsd(1, 10)));

        var run = await worker.SubmitAsync(async context =>
        {
            var model = context.Model(
                chain.AsBuilder().Use((prompt, options, next, token) => next(prompt, options, token)).Build(),
                ModelPrice.FromUsd(99, 99)
            );
            var text = (await model.GetResponseAsync(Shop.Prompt, new ChatOptions { ModelId = "gpt-5" }, Token)).Text;
            return context.Attempt == 1 ? throw new TransientFailure("Once more.") : text;
        });

        (await worker.OutputAsync(run)).ShouldBe("spare");
        down.Requests.ShouldHaveSingleItem().Model.ShouldBe("gpt-5");
        spare.Requests.ShouldHaveSingleItem().Model.ShouldBe("claude-sonnet-4-5");
        (await worker.JournalAsync(run, "effect_key")).Distinct().ShouldHaveSingleItem();
        (await worker.JournalAsync(run, "cost_micro_usd")).ShouldBe(["0", "300"]);
        await worker.NoteAsync(run, "reason", ReasonCode.Degraded);
        await worker.NoteAsync(
            run,
            "detail",
            "missing: an answer from gpt-5 (fallback model claude-sonnet-4-5 at 'spare' answered): HTTP "
        );
    }

    [Fact, Trait("req", "UPS-07")]
    public async Task It_is_not_asked_after_an_invalid_request_or_a_short_refusal()
    {
        var replies = new Queue<Reply>([
            Reply.Error(ProviderError.ContextTooLong),
            Reply.Error(ProviderError.RateLimited),
            Reply.Text("first"),
        ]);
        await using var first = ScriptedProvider.Start(_ => replies.Dequeue());
        await using var spare = ScriptedProvider.Start(_ => Reply.Text("spare"));
        await using var worker = await Fleet.StartAsync();
        var chain = first.Client(WireFormat.OpenAIChat).Or(spare.Client(WireFormat.Anthropic));

        (await worker.EndAsync(await worker.AskAsync(chain))).Status.ShouldBe("failed");
        (await worker.AnswerOfAsync(chain)).ShouldBe("first");

        spare.Requests.ShouldBeEmpty();
    }

    [Theory, Trait("req", "UPS-01"), Trait("req", "UPS-07")]
    [InlineData(WireFormat.OpenAIChat, "<html>Welcome</html>")]
    [InlineData(WireFormat.OpenAIChat, "{}")]
    [InlineData(WireFormat.Anthropic, "<html>Welcome</html>")]
    public async Task It_answers_after_an_HTTP_200_that_the_SDK_cannot_read(WireFormat format, string body)
    {
        await using var provider = ScriptedProvider.Start(_ => Reply.Text("spare"));
        await using var worker = await Fleet.StartAsync();
        var garbled = provider.Client(format, "garbled", new() { Handler = new Garbling(body) });

        (await worker.AnswerOfAsync(garbled.Or(provider.Client(WireFormat.Anthropic)))).ShouldBe("spare");
        (await worker.EndAsync(await worker.AskAsync(garbled))).Status.ShouldBe("failed");

        provider.Requests.Count(request => request.Model == "garbled").ShouldBe(2);
    }

    private sealed class Garbling(string body) : DelegatingHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var response = await base.SendAsync(request, cancellationToken);
            response.Content = new StringContent(body);
            return response;
        }
    }

    [Fact, Trait("req", "UPS-07")]
    public async Task It_answers_while_an_operator_stops_the_first_model()
    {
        await using var provider = ScriptedProvider.Start(request => Reply.Text(request.Model));
        await using var worker = await Fleet.StartAsync();
        var first = provider.Client(WireFormat.OpenAIChat);
        await worker.AnswerOfAsync(first);
        await worker.Stops.StopAsync(StopTarget.Model("gpt-4.1"), "ada", "It is wrong today.", cancellationToken: Token);

        (await worker.AnswerOfAsync(first.Or(provider.Client(WireFormat.Anthropic)))).ShouldBe("claude-sonnet-4-5");
    }

    [Fact, Trait("req", "RTY-05")]
    public async Task The_last_model_owns_the_retries_and_its_failure_reaches_the_agent()
    {
        await using var down = ScriptedProvider.Start(_ => Reply.Error(ProviderError.ServerError));
        var chain = down.Client(WireFormat.OpenAIChat, "a")
            .Or(down.Client(WireFormat.OpenAIChat, "b"))
            .Or(down.Client(WireFormat.OpenAIChat, "c"));
        var context = new TestAgentContext();

        (await Should.ThrowAsync<EffectFailure>(context.Ask(chain, Shop.Prompt))).Retryable.ShouldBeFalse();
        await Should.ThrowAsync<EffectFailure>((await context.NextAttemptAsync()).Ask(chain, Shop.Prompt));

        down.Requests.Select(request => request.Model).ShouldBe(["a", "b", "c", "c", "c"]);
    }

    [Fact, Trait("req", "UPS-02")]
    public async Task It_gets_the_original_prompt_after_two_rejected_answers_and_one_repair_of_its_own()
    {
        await using var wrong = ScriptedProvider.Start(_ => Reply.Text("""{"cents":-1}"""));
        await using var spare = ScriptedProvider.Start(request => Reply.Text(request.AssistantTurns == 0 ? "no JSON" : """{"cents":5}"""));
        var chain = wrong.Client(WireFormat.OpenAIChat).Or(spare.Client(WireFormat.Anthropic));
        var context = new TestAgentContext();

        for (var attempt = 0; attempt < 2; attempt++, context = await context.NextAttemptAsync())
        {
            (await context.Ask<Amount>(chain, Shop.Prompt, amount => amount.Cents < 0 ? "It is negative." : null)).Cents.ShouldBe(5);
        }

        wrong.Requests.Count.ShouldBe(2);
        spare.Requests.Select(request => request.UserTexts.Count).ShouldBe([1, 2]);
    }

    [Theory, Trait("req", "UPS-07")]
    [InlineData(WireFormat.Anthropic, WireFormat.OpenAIResponses)]
    [InlineData(WireFormat.OpenAIResponses, WireFormat.Anthropic)]
    [InlineData(WireFormat.OpenAIChat, WireFormat.Anthropic)]
    public async Task It_takes_over_a_tool_loop_without_the_other_providers_reasoning_and_finishes_it(WireFormat from, WireFormat to)
    {
        static Reply Turn(ModelRequest request) =>
            request.ToolCalls.Count < 2
                ? Reply.Of(
                    new ReasoningItem($"Thinking in {request.Format}."),
                    new ToolCallItem("refund", $$"""{"cents":{{request.ToolCalls.Count + 1}}}""")
                )
                : Reply.Text("done");
        await using var first = ScriptedProvider.Start(request =>
            request.ToolCalls.Count == 1 ? Reply.Error(ProviderError.ServerError) : Turn(request)
        );
        await using var spare = ScriptedProvider.Start(Turn);
        var (shop, context, stateless) = (new Shop(), new TestAgentContext(), new ClientSettings { Stateless = true });
        var chain = first.Client(from, settings: stateless).Or(spare.Client(to, settings: stateless));

        for (var attempt = 0; attempt < 2; attempt++, context = await context.NextAttemptAsync())
        {
            (
                await context.ToolLoop(chain).GetResponseAsync(Shop.Prompt, new() { Tools = [shop.RefundTool(context)] }, Token)
            ).Text.ShouldBe("done");
        }

        spare.Refusals.ShouldBeEmpty();
        (first.Requests.Count, spare.Requests.Count).ShouldBe((2, 2));
        shop.Refunds.ShouldBe([1, 2]);
    }

    [Fact, Trait("req", "UPS-07")]
    public async Task A_conversation_that_an_earlier_call_has_stored_stays_with_its_provider()
    {
        var calls = 0;
        await using var first = ScriptedProvider.Start(_ => ++calls == 2 ? Reply.Error(ProviderError.ServerError) : Reply.Text("done"));
        await using var spare = ScriptedProvider.Start(_ => Reply.Text("spare"));
        var (context, chain) = (new TestAgentContext(), first.Client(WireFormat.OpenAIResponses).Or(spare.Client(WireFormat.Anthropic)));
        var stored = (await context.Ask(chain, Shop.Prompt)).ConversationId;

        (await context.Ask(chain, Shop.Prompt, new() { ConversationId = stored })).Text.ShouldBe("done");

        spare.Requests.ShouldBeEmpty();
    }

    [Fact, Trait("req", "UPS-07")]
    public async Task A_later_step_continues_the_conversation_that_it_has_stored()
    {
        await using var first = ScriptedProvider.Start(_ => Reply.Error(ProviderError.ServerError));
        await using var spare = ScriptedProvider.Start(request => Reply.Text($"turn {request.AssistantTurns}"));
        var chain = first.Client(WireFormat.OpenAIResponses).Or(spare.Client(WireFormat.OpenAIResponses));
        var stored = (await new TestAgentContext().Ask(chain, Shop.Prompt)).ConversationId;

        (await new TestAgentContext().Ask(chain, Shop.Prompt, new() { ConversationId = stored })).Text.ShouldBe("turn 1");

        first.Requests.Count.ShouldBe(1);
    }

    [Fact, Trait("req", "UPS-01")]
    public async Task No_wrong_answer_of_a_thousand_passes_a_check()
    {
        await using var wrong = ScriptedProvider.Start(_ => Reply.Text("wrong"));
        var model = wrong
            .Client(WireFormat.OpenAIChat)
            .WithCheck(_ => null)
            .WithCheck(response => response.Text == "right" ? null : "It is wrong.");

        for (var step = 0; step < 500; step++)
        {
            (await Should.ThrowAsync<EffectFailure>(new TestAgentContext().Ask(model, Shop.Prompt))).Code.ShouldBe(
                ReasonCode.QualityRejected
            );
        }

        wrong.Requests.Count.ShouldBe(1_000);
    }

    [Fact, Trait("req", "UPS-01"), Trait("req", "UPS-07")]
    public async Task A_hosted_agent_gets_the_check_and_the_fallback_and_runs_its_tool_once()
    {
        await using var wrong = Shop.Provider(Reply.ToolCall("refund", """{"cents":7}"""), Reply.Text("wrong"), Reply.Text("wrong"));
        await using var spare = Shop.Provider();
        var shop = new Shop();
        var chain = wrong
            .Client(WireFormat.OpenAIChat)
            .Or(spare.Client(WireFormat.Anthropic))
            .WithCheck(answer => answer.Text == "wrong" ? "No." : null);
        Func<AgentContext, AIAgent> create = context => new ChatClientAgent(context.Model(chain), tools: [shop.RefundTool(context)]);
        await using var worker = await Embedded.StartAsync(services =>
            services.AddSingleton(create).AddAIAgent<When_a_person_is_asked.Factory>("support")
        );

        var run = await worker.Runs.SubmitAsync(
            Plan.Named("test").Step("step", "support", new AIAgentRequest { Prompt = "Go." }),
            cancellationToken: Token
        );

        (await worker.EndAsync(run)).Outputs["step"].GetProperty("text").GetString()!.ShouldContain("paid 7");
        shop.Refunds.ShouldBe([7]);
        await worker.NoteAsync(run, "detail", "answered): Its answer was rejected: No.");
    }

    [Fact]
    public async Task Wrappers_in_the_wrong_order_are_refused_with_the_right_one()
    {
        await using var provider = ScriptedProvider.Start(_ => Reply.Text("answer"));
        var model = provider.Client(WireFormat.OpenAIChat);

        Should.Throw<ArgumentException>(() => model.Or(model).AtBackend("main")).Message.ShouldContain("before Or");
        Should.Throw<ArgumentException>(() => model.WithCheck(_ => null).Or(model)).Message.ShouldContain("after Or");
        Should.Throw<ArgumentException>(() => new TestAgentContext().Model(model).Or(model)).Message.ShouldContain("context.Model");
        await Should.ThrowAsync<InvalidOperationException>(() =>
            model.WithCheck(_ => null).GetResponseAsync("Hi.", cancellationToken: Token)
        );
    }
}
