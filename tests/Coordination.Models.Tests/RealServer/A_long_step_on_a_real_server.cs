using Coordination.Models.Tests.Conformance;
using Coordination.Testing;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Models.Tests.RealServer;

[Trait("needs", "model-server"), Trait("long", "models")]
public sealed class A_long_step_on_a_real_server(LocalModel model) : IClassFixture<LocalModel>
{
    public static MatrixTheoryData<WireFormat, bool> WholeAndStreamed => new(ScriptedProvider.Formats, Sdks.WholeAndStreamed);

    [Theory, MemberData(nameof(WholeAndStreamed))]
    public async Task Costs_what_the_server_has_counted_and_replays_its_tool_loop_for_nothing(WireFormat format, bool isStreamed)
    {
        using var route = model.Connect(format);
        var attempts = new List<(string Answer, int Reads, int Requests)>();
        var reads = 0;

        var run = await model.RunAsync(async context =>
        {
            var options = new ChatOptions { Tools = [context.ReadTool(() => ++reads, "history")] };
            var answer = await context.ToolLoop(route.Client, Route.Price).AskAsync(isStreamed, options);
            attempts.Add((answer.Text, reads, route.Requests.Count));
            return context.Attempt > 1 ? answer.Text : throw new TransientFailure("Once more, from the journal.");
        });

        (await model.Host.OutputAsync(run.RunId)).ShouldBe(attempts[0].Answer);
        attempts.ShouldBe([attempts[0], attempts[0]]);
        reads.ShouldBePositive();
        run.Cost.Own.Calls.ShouldBe(route.Requests.Count);
    }

    [Theory, MemberData(nameof(WholeAndStreamed))]
    public async Task Continues_with_fewer_messages_when_the_context_is_full(WireFormat format, bool isStreamed)
    {
        using var route = model.Connect(format);

        var run = await model.RunAsync(async context =>
        {
            var (client, history, turns) = (context.Model(route.Client, Route.Price), new List<ChatMessage>(), "");
            foreach (var letter in "abcde")
            {
                // Two of these fit into the context with their answers, and three do not.
                history.Add(new(ChatRole.User, new string(letter, LlamaServer.ContextTokens / 3)));
                try
                {
                    history.AddMessages(await client.AskAsync(history, isStreamed));
                    turns += letter;
                }
                catch (EffectFailure failure) when (failure.ProviderCode == "context_length_exceeded")
                {
                    context.Missing("the earlier messages", failure);
                    history = [history[^1]];
                    history.AddMessages(await client.AskAsync(history, isStreamed));
                    turns += $" {letter}";
                }
            }

            return turns;
        });

        (await model.Host.OutputAsync(run.RunId)).ShouldBe("ab cd e");
    }
}
