using Coordination.AgentFramework;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;

#pragma warning disable MEAI001 // The reducers are experimental.

namespace Coordination.Models.Tests.Turns;

public sealed record Line(string Text);

public sealed record Reply(string Text);

public sealed record Visit(int Questions);

public sealed class SupportChat(IChatClient model) : IAgent<Line, Reply>
{
    public async Task<Reply> ExecuteAsync(Line input, AgentContext context, CancellationToken cancellationToken)
    {
        var history = context.Conversation.History;
        history.Add(new(ChatRole.User, input.Text));
        var response = await context.Ask(model, history, new ChatOptions { Instructions = "You help our customers." });
        history.AddMessages(response);

        var visit = context.Conversation.State<Visit>();
        visit.Set(new Visit((visit.Value?.Questions ?? 0) + 1));
        return new Reply(response.Text);
    }
}

public sealed class SupportAssistant(IChatClient model) : IAIAgentFactory
{
    public AIAgent Create(AgentContext context) => new ChatClientAgent(context.Model(model), "You help our customers.");
}

internal static class Chats
{
    public static async Task SummarizeAsync(AgentContext context, IChatClient model, CancellationToken cancellationToken)
    {
        var history = context.Conversation.History;
        var reducer = new SummarizingChatReducer(context.Model(model), targetCount: 20, threshold: 20);
        List<ChatMessage> reduced = [.. await reducer.ReduceAsync(history, cancellationToken)];
        history.Clear();
        reduced.ForEach(history.Add);
    }
}

/// <summary>Keeps its prompts. By default it answers with the number of their messages.</summary>
internal sealed class CountingModel(string name = "counter", Func<ChatMessage[], AIContent[]?>? script = null) : IChatClient
{
    public List<ChatMessage[]> Prompts { get; } = [];

    public Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        Prompts.Add([.. messages]);
        var answer = new ChatMessage(
            ChatRole.Assistant,
            [.. script?.Invoke(Prompts[^1]) ?? [new TextContent($"saw {Prompts[^1].Length}")]]
        );
        return Task.FromResult(
            new ChatResponse(answer)
            {
                Usage = new() { InputTokenCount = 10, OutputTokenCount = 10 },
            }
        );
    }

    public async IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        foreach (var update in (await GetResponseAsync(messages, options, cancellationToken)).ToChatResponseUpdates())
            yield return update;
    }

    public object? GetService(Type serviceType, object? serviceKey = null) =>
        serviceType == typeof(ChatClientMetadata) ? new ChatClientMetadata(name, defaultModelId: name) : null;

    public void Dispose() { }
}
