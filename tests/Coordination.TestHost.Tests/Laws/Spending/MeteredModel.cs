using System.Collections.Concurrent;
using Microsoft.Extensions.AI;

namespace Coordination.TestHost.Tests.Laws;

/// <summary>A provider that bills $1 for each call, to the account that the prompt names. It knows nothing of keys or budgets.</summary>
internal sealed class MeteredModel : IChatClient
{
    public const string Name = "metered";
    public const int OutputTokens = 100;

    private readonly ConcurrentDictionary<string, int> bills = new();

    public int BillOf(string account) => bills.GetValueOrDefault(account);

    public Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        bills.AddOrUpdate(messages.First().Text.Split(' ')[0], 1, (_, usd) => usd + 1);
        return Task.FromResult(
            new ChatResponse(new ChatMessage(ChatRole.Assistant, "Go on."))
            {
                Usage = new() { InputTokenCount = 10, OutputTokenCount = OutputTokens },
            }
        );
    }

    public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();

    public object? GetService(Type serviceType, object? serviceKey = null) => null;

    public void Dispose() { }
}
