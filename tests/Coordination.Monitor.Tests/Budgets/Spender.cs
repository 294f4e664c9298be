using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Monitor.Tests.Budgets;

/// <summary>The model to ask, if any, and the child runs to call afterwards. The model <c>large</c> costs $0.60 a call, and no other has a price.</summary>
internal sealed record Spending
{
    public string? Model { get; init; }
    public IReadOnlyList<Spending> Children { get; init; } = [];
}

internal sealed class Spender : IAgent<Spending, Result>
{
    public async Task<Result> ExecuteAsync(Spending input, AgentContext context, CancellationToken cancellationToken)
    {
        if (input.Model is { } model)
        {
            using var provider = new Provider();
            await context.Ask(
                provider,
                [new(ChatRole.User, "Go")],
                new ChatOptions { ModelId = model, MaxOutputTokens = 400 },
                model == "large" ? ModelPrice.FromUsd(0, 1_500) : null
            );
        }
        foreach (var (number, child) in input.Children.Index())
            await context.CallAsync($"part:{number}", Plan.Named("part").Step("one", "spender", child).Build(), cancellationToken);
        return new Result { Said = "done" };
    }

    private sealed class Provider : IChatClient
    {
        public Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) =>
            Task.FromResult(
                new ChatResponse(new ChatMessage(ChatRole.Assistant, "Done"))
                {
                    ModelId = options?.ModelId,
                    Usage = new UsageDetails { InputTokenCount = 600, OutputTokenCount = 400 },
                }
            );

        public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException();

        public object? GetService(Type serviceType, object? serviceKey = null) => null;

        public void Dispose() { }
    }
}
