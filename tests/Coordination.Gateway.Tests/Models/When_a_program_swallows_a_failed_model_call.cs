using Coordination.Gateway.Tests.Tools;
using Coordination.Testing.Providers;
using Coordination.Workers;

namespace Coordination.Gateway.Tests.Models;

[Collection(nameof(ClientCalls))]
public sealed class When_a_program_swallows_a_failed_model_call(ModelHosts hosts)
{
    private static readonly Reply Refusal = Reply.Error(ProviderError.ContextTooLong);

    public static MatrixTheoryData<string, bool> Cases => new(["python", "typescript"], [false, true]);

    [Theory, MemberData(nameof(Cases))]
    public async Task The_run_lists_the_call_as_missing_unless_another_follows_it(string sdk, bool streams)
    {
        var (host, call) = (await hosts.OfAsync(sdk), new ClientCall("chat", streams));

        var returned = await host.RunAsync(Plan.Named("call").Step("call", "turn", call), Refusal);
        var acted = await host.CallAsync(call, Refusal);

        returned.Run.Missing.ShouldHaveSingleItem().ShouldMatch("^call: a model's answer: .*400");
        acted.Run.Missing.ShouldBeEmpty();
    }

    [Fact]
    public async Task So_does_a_run_whose_framework_has_ended_its_stream_in_silence()
    {
        var host = await hosts.OfAsync("typescript");

        var outcome = await host.RunAsync(Plan.Named("call").Step("call", "reader", new ClientCall("chat")), Refusal);

        outcome.Run.Missing.ShouldHaveSingleItem(outcome.Run.Detail).ShouldMatch("^call: a model's answer: .*400");
    }

    [Theory, InlineData("0.7", false, 1), InlineData("0.7", true, 1), InlineData("0.6", false, 0)]
    public async Task The_calls_before_it_are_no_fallback_and_the_run_is_marked(string defaults, bool suspends, int missing)
    {
        await using var host = await BareHost.StartAsync(
            async agent =>
            {
                await agent.ModelAsync(["refund"]);
                await agent.ToolAsync(new { name = "refund", once = true }, "ann", () => new { value = "paid" });
                await agent.ModelAsync(["refund"]);
                return "One moment.";
            },
            [Reply.ToolCall("refund", """{"to":"ann"}"""), Refusal],
            defaults,
            suspends
        );

        var run = await host.RunAsync();

        (run.Output, run.Info.Missing.Count).ShouldBe(("One moment.", missing));
        run.Warnings.ShouldHaveSingleItem().ShouldMatch("returned after a model call had failed.*ctx.missing");
    }
}
