using System.Net;
using Coordination.Models.Tests.Conformance;
using Coordination.Testing.Providers;
using Coordination.Workers;

namespace Coordination.Models.Tests.Backends;

[Trait("tier", "ci"), Trait("req", "UPS-13"), Trait("tier", "wide")]
public sealed class When_a_provider_refuses_the_account
{
    [Fact]
    public Task Steps_that_have_paid_wait_and_finish_after_the_repair() => ShouldWaitForTheRepairAsync(onServers: false);

    [Fact, Trait("needs", "servers")]
    public Task Steps_on_servers_wait_too() => ShouldWaitForTheRepairAsync(onServers: true);

    [Fact]
    public async Task An_undeclared_endpoint_shows_the_fault_and_holds_only_the_refused_calls()
    {
        await using var empty = ScriptedProvider.Start(_ => Reply.Error(ProviderError.QuotaExhausted));
        await using var worker = await Fleet.StartAsync();

        var run = await worker.AskAsync(empty.Client(WireFormat.Anthropic));

        await worker.SuspendedAsync(run, "The account's quota is exhausted.");
        var endpoint = (await worker.BackendsAsync()).ShouldHaveSingleItem().Name;
        await worker.UntilAsync(endpoint, "quota-exhausted");
        (await worker.BackendsAsync()).ShouldHaveSingleItem().OpenBreakers.ShouldBeEmpty();
    }

    [Theory, MemberData(nameof(A_provider_s_failure.Clients), MemberType = typeof(A_provider_s_failure))]
    public async Task A_fallback_answers_at_once_and_a_unit_test_without_one_fails(Sdk sdk, bool isStreamed)
    {
        await using var provider = Sdks.InTurn(Reply.Error(ProviderError.KeyRefused));
        await using var spare = Sdks.InTurn(Reply.Text("spare"));

        var alone = await Should.ThrowAsync<EffectFailure>(new TestAgentContext().Model(provider.Chat(sdk)).AskAsync(isStreamed));
        var answer = await new TestAgentContext().Model(provider.Chat(sdk).Or(spare.Chat(Sdk.OpenAIChat))).AskAsync(isStreamed);

        (alone.Retryable, answer.Text, provider.Requests.Count).ShouldBe((false, "spare", 2));
    }

    [Fact]
    public async Task Earlier_defaults_fail_the_runs_and_show_the_fault_until_a_call_succeeds()
    {
        var reply = Reply.Error(ProviderError.KeyRefused);
        await using var provider = ScriptedProvider.Start(_ => reply);
        await using var worker = await Fleet.StartAsync(defaults: "0.6");
        var model = provider.Client(WireFormat.OpenAIChat).AtBackend("main");

        var ends = await Fleet.ManyAsync(8, async () => (await worker.EndAsync(await worker.AskAsync(model))).Status);

        ends.ShouldAllBe(status => status == "failed");
        await worker.UntilAsync("main", "key-refused");
        reply = Reply.Text("answer");
        (await worker.AnswerOfAsync(model)).ShouldBe("answer");
        await worker.UntilAsync("main", "ok");
    }

    [Fact]
    public async Task A_refusal_of_one_request_or_by_an_effect_s_target_fails_only_that_call()
    {
        var reply = Reply.Error(ProviderError.ModelNotFound) with { Status = 403 };
        await using var provider = ScriptedProvider.Start(_ => reply);
        await using var worker = await Fleet.StartAsync();
        var model = provider.Client(WireFormat.OpenAIChat).AtBackend("main");
        var rate = new EffectTool("rate") { Backend = "main" };
        var unauthorized = new HttpRequestException("Unauthorized", inner: null, HttpStatusCode.Unauthorized);

        for (var round = 0; round < 3; round++)
        {
            var asking = await worker.AskAsync(model);
            var reading = await worker.SubmitAsync(context => context.Read(rate, null, _ => Task.FromException<string>(unauthorized)));
            ((await worker.EndAsync(asking)).Status, (await worker.EndAsync(reading)).Status).ShouldBe(("failed", "failed"));
        }

        (await worker.BackendsAsync()).ShouldHaveSingleItem().State.ShouldBe("ok");
        reply = Reply.Text("answer");
        (await worker.AnswerOfAsync(model)).ShouldBe("answer");
    }

    private static async Task ShouldWaitForTheRepairAsync(bool onServers)
    {
        var (reply, payments) = (Reply.Error(ProviderError.KeyRefused), 0);
        await using var provider = ScriptedProvider.Start(_ => reply);
        await using var worker = await Fleet.StartAsync(onServers: onServers);
        var model = provider.Client(WireFormat.OpenAIChat).AtBackend("main");
        List<Guid> runs = [await worker.SubmitAsync(PayAndAskAsync), await worker.SubmitAsync(PayAndAskAsync)];
        await worker.SuspendedAsync(runs[0], "The provider refuses the key.");
        await worker.UntilAsync("main", "open");

        runs.Add(await worker.SubmitAsync(PayAndAskAsync));
        await worker.SuspendedAsync(runs[^1], "waits for backend 'main', which has an open circuit breaker: the provider refuses the key");
        reply = Reply.Text("answer");

        (await Task.WhenAll(runs.Select(worker.OutputAsync))).ShouldAllBe(output => output == "answer");
        payments.ShouldBe(3);
        await worker.UntilAsync("main", "slow-start");

        async Task<string> PayAndAskAsync(AgentContext context)
        {
            await context.Effect(new EffectTool("pay"), null, (_, _) => Task.FromResult(Interlocked.Increment(ref payments)));
            return (await context.Ask(model, Shop.Prompt)).Text;
        }
    }
}
