using Coordination.Models.Tests.Conformance;
using Coordination.Testing;
using Coordination.Testing.Providers;
using Microsoft.Extensions.AI;

namespace Coordination.Models.Tests.RealServer;

[Trait("needs", "model-server"), Trait("long", "models")]
public sealed class When_a_real_server_is_killed
{
    public static MatrixTheoryData<WireFormat, bool> WholeAndStreamed => new(ScriptedProvider.Formats, Sdks.WholeAndStreamed);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory, MemberData(nameof(WholeAndStreamed))]
    public async Task The_step_completes_with_the_answer_of_the_next_server_alone(WireFormat format, bool isStreamed)
    {
        // The first server writes until the limit, which takes seconds.
        await using var server = await LlamaServer.StartAsync(["--ignore-eos"], Token);
        await using var host = await Embedded.StartAsync();
        using var route = new Route(server.Endpoint, format);
        var options = new ChatOptions { MaxOutputTokens = LlamaServer.ContextTokens - 100 };
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var restarted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        // The retry waits for the next server, so that a slow start cannot use up the call's attempts.
        route.BeforeRequest = _ => route.Requests.Count == 1 ? Task.CompletedTask : restarted.Task;

        var run = await host.SubmitAsync(async context =>
        {
            var (client, text) = (context.Model(route.Client, Route.Price), "");
            if (!isStreamed)
                return (await client.GetResponseAsync(Shop.Prompt, options, CancellationToken.None)).Text;
            await foreach (var part in client.GetStreamingResponseAsync(Shop.Prompt, options, CancellationToken.None))
            {
                if ((text += part.Text).Length >= 10)
                    begun.TrySetResult();
            }

            return text;
        });
        await (
            isStreamed
                ? begun.Task.WaitAsync(Embedded.MaxWait, Token)
                : Eventually.Until(async () => (await server.CountersAsync(Token)).OpenRequests > 0, Embedded.MaxWait, "the call", Token)
        );
        await server.RestartAsync([], Token);
        restarted.SetResult();

        var output = await host.OutputAsync(run);
        var counters = await server.CountersAsync(Token);
        (await host.JournalAsync(run, "output_tokens"))[^1].ShouldBe($"{counters.OutputTokens}");
        // Each character is a token, and one more token ends the answer.
        output.Length.ShouldBeLessThan((int)counters.OutputTokens);
        route.Requests.Count.ShouldBe(2);
    }
}
