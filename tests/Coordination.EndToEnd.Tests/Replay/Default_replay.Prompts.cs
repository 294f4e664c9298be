using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.EndToEnd.Tests.Replay;

// A prompt that changes in every replay, in combination with tools and time limits.
public sealed partial class Default_replay
{
    [Theory, InlineData(EffectClass.Keyed), InlineData(EffectClass.Idempotent)]
    public async Task Keeps_the_approvals_and_results_of_tool_calls_that_a_fresh_answer_repeats(EffectClass effectClass)
    {
        var run = await Fleet.SubmitAsync(
            async (context, _) =>
            {
                var tool = new ApprovalRequiredAIFunction(context.Tool(Switch, new("set", effectClass) { Scope = ["value"] }));
                var first = await ConverseAsync(context, $"set {Guid.NewGuid()} on", tool);
                return $"{first} {await ConverseAsync(context, $"set {Guid.NewGuid()} off", tool)} {await NextAsync(context)}";
            }
        );
        await AnswerAsync(run, true);
        (await AnswerAsync(run, true)).ShouldContain("off");
        await ChatAsync(run, "end");

        (await Fleet.OutputAsync(run)).ShouldBe("on off end");
        Acts.ShouldBe(["on", "off"]);
    }

    [Fact]
    public async Task Does_not_apply_a_time_limit_that_was_met_to_a_fresh_model_call()
    {
        var run = await Fleet.SubmitAsync(
            async (context, token) =>
            {
                var asking = context.WithTimeoutAsync("ask", Messages.Listeners.Long, _ => EchoAsync(context, $"{Guid.NewGuid()}"), token);
                await Task.WhenAny(asking);
                return await ActAsync(context, asking.IsCompletedSuccessfully ? "in time" : "late") + await NextAsync(context);
            }
        );
        await ChatAsync(run, "");

        await Fleet.OutputAsync(run);
        Acts.ShouldBe(["in time"]);
    }
}
