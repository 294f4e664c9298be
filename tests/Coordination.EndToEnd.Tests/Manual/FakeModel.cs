using System.Collections.Concurrent;
using Microsoft.Extensions.AI;

namespace Coordination.EndToEnd.Tests.Manual;

/// <summary>A chat client that returns the given answers in order, and throws when it is asked more often.</summary>
internal sealed class FakeModel(params string[] answers) : IChatClient
{
    private readonly Queue<string> left = new(answers);

    /// <summary>The last message of each request.</summary>
    public ConcurrentQueue<string> Prompts { get; } = new();

    public Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        Prompts.Enqueue(messages.Last().Text);
        return Task.FromResult(new ChatResponse(new ChatMessage(ChatRole.Assistant, left.Dequeue())));
    }

    public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();

    public object? GetService(Type serviceType, object? serviceKey = null) => null;

    public void Dispose() { }
}
