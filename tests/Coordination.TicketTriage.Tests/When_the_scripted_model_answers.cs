using Coordination.Workers;
using Microsoft.Extensions.AI;
using TicketTriage.Agents;
using TicketTriage.Models;

namespace Coordination.TicketTriage.Tests;

public sealed class When_the_scripted_model_answers
{
    [Theory]
    [InlineData(0, "None")]
    [InlineData(3, "Strong")]
    public async Task Its_answer_uses_the_tools_result_and_a_second_attempt_asks_nothing(int chargebacks, string suspicion)
    {
        using var model = new Recorder();
        var agent = new FraudAgent(new TicketReader(model, ScriptedModel.Price));
        var input = new FraudInput(new TicketText("Return", "I would like a refund."), 49_90, chargebacks);
        var context = new TestAgentContext();

        var first = await agent.ExecuteAsync(input, context, default);
        var second = await agent.ExecuteAsync(input, await context.NextAttemptAsync(), default);

        second.ShouldBe(first);
        model.Responses.Count.ShouldBe(2);
        model.Responses[0].Messages[0].Contents[0].ShouldBeOfType<FunctionCallContent>().Name.ShouldBe(FraudAgent.HistoryTool);
        model.Responses[1].Text.ShouldBe($$"""{"suspicion":"{{suspicion}}"}""");
        var usage = model.Responses[1].Usage!;
        usage.CachedInputTokenCount!.Value.ShouldBeInRange(1, usage.InputTokenCount!.Value - 1);
    }

    private sealed class Recorder() : DelegatingChatClient(new ScriptedModel())
    {
        public List<ChatResponse> Responses { get; } = [];

        public override async Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        )
        {
            Responses.Add(await base.GetResponseAsync(messages, options, cancellationToken));
            return Responses[^1];
        }
    }
}
