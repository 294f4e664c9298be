using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Bench.Peers;

/// <summary>An agent whose work is one row.</summary>
internal sealed class RowAgent(Rows rows) : IAgent<StepText, StepText>
{
    public async Task<StepText> ExecuteAsync(StepText input, AgentContext context, CancellationToken cancellationToken)
    {
        await rows.InsertAsync(context.RunId, context.StepId, input.Text, cancellationToken);
        return input;
    }
}

/// <summary>The same row as an effect that is journaled before and after.</summary>
internal sealed class EffectAgent(Rows rows) : IAgent<StepText, StepText>
{
    private static readonly EffectTool Insert = new("insert");

    public async Task<StepText> ExecuteAsync(StepText input, AgentContext context, CancellationToken cancellationToken)
    {
        await context.Effect(Insert, input, (_, token) => rows.InsertAsync(context.RunId, context.StepId, input.Text, token));
        return input;
    }
}

/// <summary>All five rows of a run in one step, each as such an effect.</summary>
internal sealed class FiveEffectsAgent(Rows rows) : IAgent<StepText, StepText>
{
    private static readonly EffectTool Insert = new("insert") { Scope = ["step"] };

    public async Task<StepText> ExecuteAsync(StepText input, AgentContext context, CancellationToken cancellationToken)
    {
        for (var number = 1; number <= Rows.Steps; number++)
        {
            var step = $"s{number}";
            await context.Effect(Insert, new { step, input.Text }, (_, token) => rows.InsertAsync(context.RunId, step, input.Text, token));
        }
        return input;
    }
}

/// <summary>An agent that asks a model what to write. Its provider answers at once: what is measured is what keeping the answer costs.</summary>
internal sealed class ModelAgent(Rows rows) : IAgent<StepText, StepText>
{
    private static readonly ScriptedProvider Provider = new(TimeSpan.Zero);

    public async Task<StepText> ExecuteAsync(StepText input, AgentContext context, CancellationToken cancellationToken)
    {
        var answer = await context.Ask(Provider, [new ChatMessage(ChatRole.User, input.Text)]);
        await rows.InsertAsync(context.RunId, context.StepId, answer.Text, cancellationToken);
        return input;
    }
}

/// <summary>An agent that mostly waits for its model, as LLM agents do.</summary>
internal sealed class SlowModelAgent(Rows rows) : IAgent<StepText, StepText>
{
    public const string Backend = "provider";
    public static readonly TimeSpan AnswerTime = TimeSpan.FromSeconds(2);

    private static readonly IChatClient Provider = new ScriptedProvider(AnswerTime).AtBackend(Backend, ModelPrice.FromUsd(3, 15));

    public async Task<StepText> ExecuteAsync(StepText input, AgentContext context, CancellationToken cancellationToken)
    {
        var answer = await context.Ask(Provider, [new ChatMessage(ChatRole.User, input.Text)]);
        await rows.InsertAsync(context.RunId, context.StepId, answer.Text, cancellationToken);
        return input;
    }
}

/// <summary>Repeats the prompt after the given time.</summary>
internal sealed class ScriptedProvider(TimeSpan answerTime) : IChatClient
{
    public async Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        await Task.Delay(answerTime, cancellationToken);
        return new ChatResponse(new ChatMessage(ChatRole.Assistant, messages.Last().Text))
        {
            ModelId = "scripted-1",
            Usage = new UsageDetails { InputTokenCount = 200, OutputTokenCount = 200 },
        };
    }

    public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();

    public object? GetService(Type serviceType, object? serviceKey = null) => null;

    public void Dispose() { }
}
