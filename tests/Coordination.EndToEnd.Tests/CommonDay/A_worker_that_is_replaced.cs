using System.ClientModel;
using System.Collections.Concurrent;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using OpenAI;

namespace Coordination.EndToEnd.Tests.CommonDay;

[Trait("needs", "servers")]
[Trait("tier", "smoke")]
public sealed class A_worker_that_is_replaced
{
    private const string Completion = """
        {"id":"1","object":"chat.completion","created":1,"model":"m","choices":[{"index":0,"finish_reason":"stop","message":{"role":"assistant","content":"500"}}]}
        """;

    [Fact]
    [Trait("req", "WAL-04")]
    public async Task Leaves_a_run_that_ends_without_a_second_model_call_or_a_second_idempotency_key()
    {
        var ct = TestContext.Current.CancellationToken;
        using var provider = new HttpTarget(_ => new TargetAnswer(Body: Completion)).Open();
        var keys = new ConcurrentQueue<string>();
        void Refunds(IServiceCollection services) => services.AddSingleton(provider).AddSingleton(keys).AddAgent<RefundAgent>("refund");
        await using var fleet = await Fleet.StartAsync(ct);
        var first = await fleet.WorkAsync(Refunds, "refund");
        var run = await fleet.SubmitAsync(Plan.Named("refund").Step("refund", "refund", new { }).Build());
        await Eventually.Until(async () => (await fleet.Runs.GetQuestionsAsync(run, ct)).Count == 1, Fleet.Soon, "the question", ct);

        await first.StopAsync(ct);
        await fleet.WorkAsync(Refunds, "refund");
        await fleet.Runs.AnswerAsync(run, "refund", "close", true, "operator", ct);

        (await fleet.Runs.WaitAsync(run, Fleet.Soon, ct)).Status.ShouldBe("completed");
        provider.Answered.Count.ShouldBe(1);
        (keys.Count, keys.Distinct().Count()).ShouldBe((2, 1));
    }

    /// <summary>The bank's first response is lost, so the payment is sent twice.</summary>
    private sealed class RefundAgent(HttpTarget provider, ConcurrentQueue<string> keys) : IAgent<object, bool>
    {
        public async Task<bool> ExecuteAsync(object input, AgentContext context, CancellationToken cancellationToken)
        {
            var options = new OpenAIClientOptions { Endpoint = provider.Address };
            using var model = new OpenAIClient(new ApiKeyCredential("none"), options).GetChatClient("m").AsIChatClient();
            var cents = (await context.Ask(model, [new ChatMessage(ChatRole.User, "How many cents?")])).Text;
            await context.Effect(
                "pay",
                EffectClass.Keyed,
                new { cents },
                (key, _) =>
                {
                    keys.Enqueue(key);
                    return keys.Count == 1 ? throw new IOException("The connection broke.") : Task.FromResult(true);
                }
            );
            return context.AskPerson<bool>("close", "Close the ticket?");
        }
    }
}
