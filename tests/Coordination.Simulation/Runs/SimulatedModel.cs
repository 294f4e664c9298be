using Microsoft.Extensions.AI;

namespace Coordination.Simulation;

/// <summary>A provider that bills every answer that it has generated, whether or not the caller lives to read it.</summary>
internal sealed class SimulatedModel(Node node, Guid runId) : IChatClient
{
    public const int Tokens = 1_000;

    public async Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        await node.Step("model");
        node.World.Runs.Shared.Bill(runId, Tokens);
        await node.Step("model done");
        return new ChatResponse(new ChatMessage(ChatRole.Assistant, "Done."))
        {
            FinishReason = ChatFinishReason.Stop,
            Usage = new UsageDetails { InputTokenCount = 1, OutputTokenCount = Tokens - 1 },
        };
    }

    public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException("The simulated agent does not stream.");

    public object? GetService(Type serviceType, object? serviceKey = null) => null;

    public void Dispose() { }
}
