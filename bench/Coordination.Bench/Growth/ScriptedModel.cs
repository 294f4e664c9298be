using Microsoft.Extensions.AI;

namespace Coordination.Bench.Growth;

/// <summary>Calls a tool until the conversation has the given number of results, and then answers with text. It takes no time.</summary>
internal sealed class ScriptedModel(int toolCalls) : IChatClient
{
    public const string Tool = "find";
    public static readonly ScriptedModel WithoutTools = new(toolCalls: 0);

    public Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        var results = messages.Count(message => message.Role == ChatRole.Tool);
        AIContent content =
            results < toolCalls
                ? new FunctionCallContent($"call-{results}", Tool, new Dictionary<string, object?> { ["page"] = results })
                : new TextContent(Texts.Of(Random.Shared.Next()));
        return Task.FromResult(new ChatResponse(new ChatMessage(ChatRole.Assistant, [content])) { ModelId = "scripted-1" });
    }

    public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();

    public object? GetService(Type serviceType, object? serviceKey = null) => null;

    public void Dispose() { }
}
