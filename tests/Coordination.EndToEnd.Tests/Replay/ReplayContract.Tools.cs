using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.EndToEnd.Tests.Replay;

// A model's equal calls in the conversations of one step.
public abstract partial class ReplayContract
{
    [Fact]
    public async Task A_model_is_told_of_a_write_that_is_not_repeated()
    {
        var replies = await TalkAsync(
            context => context.Tool(Switch, new("set", EffectClass.Irreversible) { Scope = ["value"] }),
            "set on",
            "set off",
            "set on"
        );

        Acts.ShouldBe(["on", "off"]);
        replies[2].ShouldStartWith("This call was not made again");
    }

    [Fact]
    public async Task An_idempotent_write_is_made_again_after_another_act()
    {
        await TalkAsync(
            context => context.Tool(Switch, new("set", EffectClass.Idempotent) { Scope = ["value"] }),
            "set on",
            "set on",
            "set off",
            "set on"
        );

        Acts.ShouldBe(["on", "off", "on"]);
    }

    [Fact]
    public async Task A_read_is_made_again_in_a_later_conversation_even_after_a_failure()
    {
        var reads = 0;
        var replies = await TalkAsync(
            context => context.ReadTool((string value) => ++reads <= 3 ? throw new TransientFailure("Down.") : reads, "get"),
            "get a",
            "get a",
            "get a"
        );

        replies[1..].ShouldBe(["4", "5"]);
    }

    [Fact]
    public async Task A_failing_read_is_made_three_times_in_a_row_at_most()
    {
        var run = await Fleet.SubmitAsync(
            async (context, _) =>
            {
                for (var turn = 0; turn < 5; turn++)
                    await ConverseAsync(
                        context,
                        "get a",
                        context.ReadTool(string (string value) => throw new PermanentFailure(Log(value)), "get")
                    );
                return "";
            }
        );

        await Fleet.OutputAsync(run);
        Acts.Count.ShouldBe(3);
    }

    [Theory]
    [InlineData(false, 2)]
    [InlineData(true, 1)]
    public async Task A_second_approval_repeats_a_write_unless_it_has_a_scope(bool hasScope, int calls)
    {
        var run = await Fleet.SubmitAsync(
            async (context, _) =>
            {
                var tool = new ApprovalRequiredAIFunction(
                    context.Tool(Switch, new("set", EffectClass.Keyed) { Scope = hasScope ? ["value"] : [] })
                );
                return await ConverseAsync(context, "set on", tool) + await ConverseAsync(context, "set on", tool);
            }
        );

        for (var call = 0; call < calls; call++)
            await AnswerAsync(run, true);

        (await Fleet.OutputAsync(run)).Contains("not made again").ShouldBe(hasScope);
        Acts.Count.ShouldBe(calls);
    }

    private protected AIFunction Switch => AIFunctionFactory.Create((string value) => Log(value), "set");

    private protected static async Task<string> ConverseAsync(AgentContext context, string prompt, AIFunction tool)
    {
        using var loop = context.ToolLoop(Model.Obedient);
        return (await loop.GetResponseAsync(prompt, new ChatOptions { Tools = [tool] })).Text;
    }

    private async Task<string[]> TalkAsync(Func<AgentContext, AIFunction> tool, params string[] messages)
    {
        var run = await Fleet.SubmitAsync(
            async (context, _) =>
            {
                var replies = new List<string>();
                while (await NextAsync(context) is not "end" and var message)
                    replies.Add(await ConverseAsync(context, message, tool(context)));
                return string.Join('|', replies);
            }
        );
        await ChatAsync(run, [.. messages, "end"]);
        return (await Fleet.OutputAsync(run)).Split('|');
    }
}
