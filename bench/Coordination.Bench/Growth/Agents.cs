using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Bench.Growth;

/// <summary>The input of every agent here. Each says what the size means.</summary>
internal sealed record Job(int Size, string Text);

internal sealed record Written(string Text);

/// <summary>Returns a text of the given length.</summary>
internal sealed class Writer : IAgent<Job, Written>
{
    public const string Type = "writer";

    public Task<Written> ExecuteAsync(Job input, AgentContext context, CancellationToken cancellationToken) =>
        Task.FromResult(new Written(Texts.Of(Random.Shared.Next(), input.Size)));
}

/// <summary>Makes the given number of effects, one after the other.</summary>
internal sealed class EffectUser : IAgent<Job, Written>
{
    public const string Type = "effect-user";
    private static readonly EffectTool Insert = new("insert") { Scope = ["number"] };

    public async Task<Written> ExecuteAsync(Job input, AgentContext context, CancellationToken cancellationToken)
    {
        for (var number = 1; number <= input.Size; number++)
            await context.Effect(Insert, new { number, input.Text }, (_, _) => Task.FromResult(true));
        return new Written(input.Text);
    }
}

/// <summary>Answers the given number of messages. Each prompt has the whole conversation.</summary>
internal sealed class Chat(ChatProgress progress) : IAgent<Job, Written>
{
    public const string Type = "chat";
    public const string MessageName = "chat";

    public async Task<Written> ExecuteAsync(Job input, AgentContext context, CancellationToken cancellationToken)
    {
        List<ChatMessage> conversation = [];
        for (var turn = 0; turn < input.Size; turn++)
        {
            conversation.Add(new ChatMessage(ChatRole.User, await progress.ReceiveAsync(context, turn, cancellationToken)));
            conversation.AddMessages(await context.Ask(ScriptedModel.WithoutTools, conversation));
        }
        return new Written(input.Text);
    }
}

/// <summary>The same with a checkpoint after each turn. Each prompt has the previous answer and the new message.</summary>
internal sealed class CheckpointedChat(ChatProgress progress) : IAgent<Job, Written>
{
    public const string Type = "checkpointed-chat";

    public async Task<Written> ExecuteAsync(Job input, AgentContext context, CancellationToken cancellationToken)
    {
        var state = context.Kept("state", new State(0, input.Text));
        while (state.Turn < input.Size)
        {
            var message = await progress.ReceiveAsync(context, state.Turn, cancellationToken);
            var answer = await context.Ask(
                ScriptedModel.WithoutTools,
                [new(ChatRole.Assistant, state.Answer), new(ChatRole.User, message)]
            );
            state = new State(state.Turn + 1, answer.Text);
            await context.KeepAsync("state", state);
        }
        return new Written(state.Answer);
    }

    private sealed record State(int Turn, string Answer);
}

/// <summary>Runs a tool loop whose model makes the given number of calls, one in each turn.</summary>
internal sealed class ToolUser : IAgent<Job, Written>
{
    public const string Type = "tool-user";

    public async Task<Written> ExecuteAsync(Job input, AgentContext context, CancellationToken cancellationToken)
    {
        var find = context.ReadTool((int page) => Texts.Of(page), ScriptedModel.Tool);
        var loop = context.ToolLoop(new ScriptedModel(toolCalls: input.Size));
        loop.MaximumIterationsPerRequest = input.Size + 1;
        var answer = await loop.GetResponseAsync(input.Text, new ChatOptions { Tools = [find] }, cancellationToken);
        return new Written(answer.Messages[^1].Text);
    }
}

/// <summary>Starts the given number of child runs at once, and waits for all of them.</summary>
internal sealed class Parent : IAgent<Job, Written>
{
    public const string Type = "parent";

    public async Task<Written> ExecuteAsync(Job input, AgentContext context, CancellationToken cancellationToken)
    {
        await Task.WhenAll(
            Enumerable
                .Range(1, input.Size)
                .Select(child => context.CallAsync($"c{child}", MeasuredRuns.OneStep(Child.Type, child), cancellationToken))
        );
        return new Written(input.Text);
    }
}

/// <summary>Works for the given number of intervals.</summary>
internal sealed class Child : IAgent<Job, Written>
{
    public const string Type = "child";
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(0.7);

    public async Task<Written> ExecuteAsync(Job input, AgentContext context, CancellationToken cancellationToken)
    {
        await Task.Delay(Interval * input.Size, cancellationToken);
        return new Written(input.Text);
    }
}
