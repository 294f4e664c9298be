using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>A client that names no model and answers nothing. In an offline replay, the journal answers before a call would reach it.</summary>
internal sealed class OfflineChatClient : IChatClient
{
    private static InvalidOperationException Unrecorded =>
        new(
            "TestAgentContext.OfflineModel has no answers of its own. Load the context with TestAgentContext.FromExport, and call the model through "
                + "context.Model, context.ToolLoop or context.Ask: other calls are not recorded."
        );

    public Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    ) => throw Unrecorded;

    public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    ) => throw Unrecorded;

    public object? GetService(Type serviceType, object? serviceKey = null) =>
        serviceKey is null && serviceType.IsInstanceOfType(this) ? this : null;

    public void Dispose() { }
}
