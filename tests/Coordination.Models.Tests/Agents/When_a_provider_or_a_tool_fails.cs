using Coordination.Contracts;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Models.Tests.Agents;

[Trait("tier", "wide")]
public sealed class When_a_provider_or_a_tool_fails
{
    private readonly Shop shop = new();

    [Theory]
    [InlineData(WireFormat.OpenAIChat, ProviderError.QuotaExhausted, "insufficient_quota")]
    [InlineData(WireFormat.OpenAIResponses, ProviderError.QuotaExhausted, "insufficient_quota")]
    [InlineData(WireFormat.Anthropic, ProviderError.QuotaExhausted, "insufficient_quota")]
    [InlineData(WireFormat.OpenAIChat, ProviderError.ContextTooLong, "context_length_exceeded")]
    [InlineData(WireFormat.Anthropic, ProviderError.ContextTooLong, "context_length_exceeded")]
    [InlineData(WireFormat.Anthropic, ProviderError.ModelNotFound, "not_found_error")]
    public async Task The_providers_code_reaches_the_agent_in_every_attempt_and_nothing_is_retried(
        WireFormat format,
        ProviderError error,
        string code
    )
    {
        await using var provider = ScriptedProvider.Start(_ => Reply.Error(error));
        var context = new TestAgentContext();
        for (var attempt = 0; attempt < 2; attempt++, context = await context.NextAttemptAsync())
        {
            var failure = await Should.ThrowAsync<EffectFailure>(context.Ask(provider.Client(format), Shop.Prompt));

            failure.Code.ShouldBe(ReasonCode.NonRetryable);
            failure.Detail!.ShouldContain(code);
        }

        provider.Requests.Count.ShouldBe(1);
    }

    [Fact]
    public async Task The_SDKs_own_retries_do_not_hide_an_exhausted_quota()
    {
        await using var provider = ScriptedProvider.Start(_ => Reply.Error(ProviderError.QuotaExhausted));
        var client = provider.Client(WireFormat.OpenAIChat, settings: new() { Retries = 1, Handler = new EffectHttpHandler() });

        (await Should.ThrowAsync<EffectFailure>(new TestAgentContext().Ask(client, Shop.Prompt))).Detail.ShouldBe(
            "HTTP 429 (insufficient_quota)."
        );
        provider.Requests.Count.ShouldBe(1);
    }

    [Fact]
    public async Task An_exhausted_quota_outside_the_journal_is_not_retried_either()
    {
        await using var provider = ScriptedProvider.Start(_ => Reply.Error(ProviderError.QuotaExhausted));
        await using var embedded = await Embedded.StartAsync();

        var end = await embedded.EndAsync(
            await embedded.SubmitAsync(async _ => (await provider.Client(WireFormat.OpenAIChat).GetResponseAsync("Hi.")).Text)
        );

        end.Detail!.ShouldContain("insufficient_quota");
        provider.Requests.Count.ShouldBe(1);
    }

    [Fact]
    public async Task The_agents_own_cancellation_is_no_failure_of_the_provider()
    {
        CancellationTokenSource? impatient = null;
        await using var provider = ScriptedProvider.Start(
            async (_, token) =>
            {
                if (impatient is { } source)
                {
                    await source.CancelAsync();
                    await Task.Delay(Timeout.Infinite, token);
                }

                return Reply.Text("answered");
            }
        );
        var model = new TestAgentContext().Model(provider.Client(WireFormat.OpenAIChat));
        for (var call = 0; call < 3; call++)
        {
            using var source = impatient = new CancellationTokenSource();
            await Should.ThrowAsync<OperationCanceledException>(model.GetResponseAsync(Shop.Prompt, cancellationToken: source.Token));
        }

        impatient = null;
        (await model.GetResponseAsync(Shop.Prompt)).Text.ShouldBe("answered");
    }

    [Theory]
    [InlineData("{}", "argument 'cents' is missing")]
    [InlineData("""{"cents":"five"}""", "argument 'cents' does not fit")]
    public async Task A_model_is_told_which_argument_is_wrong_and_its_corrected_call_is_made(string arguments, string told)
    {
        await using var provider = Shop.Provider(Reply.ToolCall("mail", arguments), Reply.ToolCall("mail", """{"cents":5}"""));
        var context = new TestAgentContext();

        var text = await Shop.TalkAsync(
            context,
            provider.Client(WireFormat.OpenAIChat),
            [context.Tool(AIFunctionFactory.Create(shop.Pay, "mail"), new EffectTool("mail") { Once = true })]
        );

        text.ShouldContain(told);
        shop.Refunds.ShouldBe([5]);
    }

    [Fact]
    public async Task A_hosted_agent_does_not_talk_on_past_a_tool_that_stays_unavailable()
    {
        await using var provider = Shop.Provider(Reply.Of(new ToolCallItem("note"), new ToolCallItem("refund", """{"cents":5}""")));
        var step = new AgentFramework.AIAgentStep<When_a_person_is_asked.Factory>(
            new(context => new Microsoft.Agents.AI.ChatClientAgent(
                context.Model(provider.Client(WireFormat.OpenAIChat)),
                tools:
                [
                    Shop.Tool(context, "note", EffectClass.Idempotent, string () => throw new TransientFailure("Down.")),
                    shop.RefundTool(context),
                ]
            ))
        );

        var failure = await Should.ThrowAsync<EffectFailure>(step.ExecuteAsync(new() { Prompt = "Go." }, new TestAgentContext(), default));

        (failure.Code, shop.Refunds.Count, provider.Requests.Count).ShouldBe((ReasonCode.Degraded, 0, 1));
    }

    [Fact]
    public async Task A_failure_inside_a_tool_that_the_model_was_told_of_does_not_fail_the_step()
    {
        await using var provider = Shop.Provider(Reply.ToolCall("find"));
        await using var embedded = await Embedded.StartAsync();
        var run = await embedded.SubmitAsync(context =>
            Shop.TalkAsync(
                context,
                provider.Client(WireFormat.OpenAIChat),
                [
                    Shop.Tool(
                        context,
                        "find",
                        EffectClass.Pure,
                        () => context.Read<int>("index", null, _ => throw new PermanentFailure("No such order."))
                    ),
                ]
            )
        );

        (await embedded.OutputAsync(run)).ShouldContain("No such order.");
    }

    [Fact, Trait("req", "BKP-06")]
    public Task A_stop_holds_under_the_name_that_the_journal_shows_and_under_the_endpoint() => StopByNameAsync(servers: null);

    [Fact, Trait("req", "BKP-06"), Trait("needs", "servers")]
    public async Task A_stop_holds_under_the_same_names_on_servers()
    {
        var broker = await (await TestServers.Rabbit(CancellationToken.None)).NewVirtualHostAsync();
        var database = await (await TestServers.Postgres(CancellationToken.None)).NewDatabaseAsync();
        await StopByNameAsync(c => c.UseRabbitMq(broker.ToString()).UsePostgres(database));
    }

    private static async Task StopByNameAsync(Action<CoordinationBuilder>? servers)
    {
        await using var provider = ScriptedProvider.Start(_ => Reply.Text("answered") with { Model = "gpt-4.1-2025-04-14" });
        await using var other = ScriptedProvider.Start(_ => Reply.Text("other"));
        await using var embedded = await Embedded.StartAsync(servers: servers);
        Task<Guid> AskAsync(ScriptedProvider at, string model) =>
            embedded.SubmitAsync(async context => (await context.Ask(at.Client(WireFormat.OpenAIChat, model), Shop.Prompt)).Text);
        var first = await AskAsync(provider, "my-deployment");
        await embedded.OutputAsync(first);
        await embedded.RestartAsync();

        foreach (var name in new[] { (await embedded.JournalAsync(first, "model")).Single(), provider.Endpoint.Authority })
        {
            var (stop, before) = (await embedded.Stops.StopAsync(StopTarget.Model(name), "ada", note: name), provider.Requests.Count);
            stop.Warning.ShouldBeNull();
            var held = await AskAsync(provider, "my-deployment");

            await embedded.SuspendedAsync(held, name);
            (await embedded.OutputAsync(await AskAsync(other, "llama"))).ShouldBe("other");
            provider.Requests.Count.ShouldBe(before);

            await embedded.Stops.ResumeAsync(stop.Stop.Id, "ada");
            (await embedded.OutputAsync(held)).ShouldBe("answered");
        }
    }
}
