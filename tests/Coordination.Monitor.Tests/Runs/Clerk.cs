using System.Text.Json;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Monitor.Tests.Runs;

/// <summary>What the model and the agent do in the next run. It is not part of the input, so runs can differ although their inputs are equal.</summary>
internal sealed class ClerkScript
{
    public Func<AgentContext, IChatClient, Task<object>> Work { get; set; } = (_, _) => Task.FromResult<object>(new { done = true });

    /// <summary>The model's answer, by the number of its earlier answers in the conversation.</summary>
    public Func<int, ChatResponse> Answer { get; set; } = _ => Says("Done");

    public static ChatResponse Says(string text, long tokens = 1_000) => Says(new TextContent(text), tokens);

    public static ChatResponse Says(AIContent content, long tokens = 1_000) =>
        new(new ChatMessage(ChatRole.Assistant, [content]))
        {
            ModelId = "large",
            Usage = new UsageDetails { InputTokenCount = tokens, OutputTokenCount = 0 },
        };
}

internal sealed class Clerk(ClerkScript script) : IAgent<JsonElement, JsonElement>
{
    public async Task<JsonElement> ExecuteAsync(JsonElement input, AgentContext context, CancellationToken cancellationToken)
    {
        using var model = new Provider(script);
        return JsonSerializer.SerializeToElement(await script.Work(context, model));
    }

    private sealed class Provider(ClerkScript script) : IChatClient
    {
        public Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => Task.FromResult(script.Answer(messages.Count(message => message.Role == ChatRole.Assistant)));

        public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException();

        public object? GetService(Type serviceType, object? serviceKey = null) => null;

        public void Dispose() { }
    }
}
