using System.Collections.Concurrent;
using Microsoft.Extensions.AI;

namespace Coordination.TestHost.Tests.Checks;

/// <summary>Answers with a function of the prompt, and notes the text of each prompt.</summary>
internal sealed class FakeModel(Func<IList<ChatMessage>, AIContent> answer) : IChatClient
{
    public FakeModel(string text)
        : this(_ => new TextContent(text)) { }

    public ConcurrentQueue<string> Prompts { get; } = [];

    public static FunctionCallContent Call(string tool, params (string Name, object? Value)[] arguments) =>
        new($"call-{Guid.NewGuid():N}", tool, arguments.ToDictionary());

    public Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        List<ChatMessage> prompt = [.. messages];
        Prompts.Enqueue(string.Join('\n', prompt.Select(message => message.Text)));
        return Task.FromResult(new ChatResponse(new ChatMessage(ChatRole.Assistant, [answer(prompt)])));
    }

    public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();

    public object? GetService(Type serviceType, object? serviceKey = null) => null;

    public void Dispose() { }
}
