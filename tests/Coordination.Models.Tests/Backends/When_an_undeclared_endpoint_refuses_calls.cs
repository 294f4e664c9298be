using Coordination.Contracts;
using Coordination.Testing.Providers;
using Coordination.Workers;

namespace Coordination.Models.Tests.Backends;

[Trait("tier", "ci")]
[Trait("tier", "wide")]
public sealed class When_an_undeclared_endpoint_refuses_calls
{
    [Theory, Trait("req", "UPS-12")]
    [InlineData(WireFormat.OpenAIChat, 0)]
    [InlineData(WireFormat.OpenAIResponses, 3)]
    [InlineData(WireFormat.Anthropic, 2)]
    public async Task Its_limit_is_learned_and_no_step_fails_whether_or_not_the_SDK_retries(WireFormat format, int retries)
    {
        var overlap = new Overlap();
        await using var provider = ScriptedProvider.Start(
            async (_, _) => await overlap.TryAsync(200, limit: 4) ? Reply.Text("answer") : Reply.Error(ProviderError.RateLimited)
        );
        await using var worker = await Fleet.StartAsync();
        var model = provider.Client(format, settings: new() { Retries = retries });

        (await Fleet.ManyAsync(40, () => worker.AnswerOfAsync(model))).ShouldAllBe(text => text == "answer");

        (await worker.BackendsAsync()).ShouldHaveSingleItem().LearnedLimit.ShouldNotBeNull().ShouldBeInRange(1, 12);
    }

    [Fact, Trait("req", "UPS-12")]
    public async Task Refusals_use_up_no_call_of_the_effect()
    {
        var calls = 0;
        await using var provider = ScriptedProvider.Start(_ =>
            ++calls <= 3 ? Reply.Error(ProviderError.RateLimited) : Reply.Text("answer")
        );
        await using var worker = await Fleet.StartAsync();

        var run = await worker.AskAsync(provider.Client(WireFormat.OpenAIChat));

        (await worker.OutputAsync(run)).ShouldBe("answer");
        (await worker.JournalAsync(run, "attempt")).ShouldAllBe(attempt => attempt == "1");
    }

    [Theory, Trait("req", "UPS-12")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task They_count_as_failures_after_the_outage_allowance_or_with_learning_turned_off(bool learns)
    {
        await using var provider = ScriptedProvider.Start(_ => Reply.Error(ProviderError.RateLimited));
        await using var worker = await Fleet.StartAsync(workers: options =>
            (options.LearnRateLimits, options.OutageAllowance) = (learns, TimeSpan.FromSeconds(1))
        );

        var end = await worker.EndAsync(await worker.AskAsync(provider.Client(WireFormat.OpenAIChat)));

        (end.Status, end.Reason).ShouldBe(("failed", ReasonCode.RateLimited));
        (provider.Requests.Count > 3).ShouldBe(learns);
        (await worker.BackendsAsync()).Count.ShouldBe(learns ? 1 : 0);
    }

    [Fact, Trait("req", "UPS-09")]
    public async Task A_long_Retry_After_suspends_a_step_that_would_catch_it_and_pauses_other_steps_too()
    {
        await using var provider = ScriptedProvider.Start(_ => Reply.Error(ProviderError.RateLimited, TimeSpan.FromMinutes(2)));
        await using var worker = await Fleet.StartAsync();
        var model = provider.Client(WireFormat.OpenAIChat);
        var caught = false;
        async Task<string> CatchAsync(AgentContext context)
        {
            try
            {
                return (await context.Ask(model, Shop.Prompt)).Text;
            }
            catch (EffectFailure failure)
            {
                caught = true;
                context.Missing("an answer", failure);
                return "no answer";
            }
        }

        await worker.SuspendedAsync(await worker.SubmitAsync(CatchAsync), "waits for the end of a backoff");
        await worker.SuspendedAsync(await worker.AskAsync(model), $"waits for backend 'model:{provider.Endpoint.Authority}");

        caught.ShouldBeFalse();
        provider.Requests.Count.ShouldBe(1);
    }

    [Fact, Trait("req", "UPS-09")]
    public async Task Under_the_defaults_0_6_a_long_Retry_After_pauses_other_steps_too_and_an_agent_can_catch_it()
    {
        await using var provider = ScriptedProvider.Start(_ => Reply.Error(ProviderError.RateLimited, TimeSpan.FromMinutes(2)));
        await using var worker = await Fleet.StartAsync(defaults: "0.6");
        var model = provider.Client(WireFormat.OpenAIChat);
        async Task<string> CatchAsync(AgentContext context)
        {
            var failure = await Should.ThrowAsync<EffectFailure>(context.Ask(model, Shop.Prompt));
            context.Missing("an answer", failure);
            return $"{failure.Code} {failure.RetryAfter > TimeSpan.FromMinutes(1)}";
        }

        (await worker.OutputAsync(await worker.SubmitAsync(CatchAsync))).ShouldBe("RATE_LIMITED True");
        (await worker.OutputAsync(await worker.SubmitAsync(CatchAsync))).ShouldBe("RATE_LIMITED True");
        await worker.SuspendedAsync(await worker.AskAsync(model), $"waits for backend 'model:{provider.Endpoint.Authority}");

        provider.Requests.Count.ShouldBe(1);
    }
}
