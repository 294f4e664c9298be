using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// Gives a provider's client a backend, a fallback or a check. Apply them in this order, and pass the result to <see cref="AgentContext.Model"/>,
/// <see cref="AgentContext.ToolLoop(IChatClient, ModelPrice)"/> or <c>context.Ask</c>.
/// </summary>
public static class BackendChatClientExtensions
{
    /// <summary>Puts the model's calls under the limits and the circuit breaker of a declared backend.</summary>
    /// <param name="client">The provider's client.</param>
    /// <param name="backend">A name from <c>services.AddBackend</c> or <c>coordination backends set</c>. With any other, the step fails.</param>
    /// <param name="price">This model's price; null takes it from the price list.</param>
    /// <exception cref="ArgumentException">The name is invalid, or the client has a fallback or is journaled already.</exception>
    public static IChatClient AtBackend(this IChatClient client, string backend, ModelPrice? price = null) =>
        new BackendSettings().Problem(backend) is { } problem ? throw new ArgumentException(problem, nameof(backend))
        : Plain(client).GetService<FallbackChatClient>() is not null
            ? throw new ArgumentException("Apply AtBackend to each model, before Or.", nameof(client))
        : new BackendChatClient(client, backend, price);

    /// <summary>
    /// Names the model that answers when this one fails, is stopped, paused or behind an open breaker, or gives two answers that fail their check. The step is then
    /// degraded. A vote never falls back.
    /// </summary>
    /// <param name="client">The preferred model, or a chain of them.</param>
    /// <param name="fallback">The next model. It answers under its own default model name.</param>
    /// <exception cref="ArgumentException">A client has a check or is journaled already, or middleware hides a chain.</exception>
    public static IChatClient Or(this IChatClient client, IChatClient fallback) =>
        new FallbackChatClient([.. ModelsOf(client), .. ModelsOf(fallback)]);

    /// <summary>
    /// Checks every final answer, that is, every answer without tool calls. After a rejected answer the model is told why and asked once more; then the
    /// fallback is asked, or the call fails with QUALITY_REJECTED.
    /// </summary>
    /// <param name="client">A model or a chain.</param>
    /// <param name="check">
    /// Returns what is wrong with the answer, for the model to read, or null. Under the defaults 0.7 its verdict is recorded, and it must not call
    /// the context. Under earlier ones it runs again in a replay, and must decide the same way.
    /// </param>
    /// <exception cref="ArgumentException">The client is journaled already.</exception>
    public static IChatClient WithCheck(this IChatClient client, Func<ChatResponse, string?> check)
    {
        ArgumentNullException.ThrowIfNull(check);
        var earlier = Plain(client).GetService<CheckedChatClient>()?.Check;
        return new CheckedChatClient(client, response => earlier?.Invoke(response) ?? check(response));
    }

    private static IChatClient Plain(IChatClient client)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.GetService<JournaledChatClient>() is null
            ? client
            : throw new ArgumentException(
                "Apply AtBackend, Or and WithCheck to the provider's client, and pass the result to context.Model or context.ToolLoop.",
                nameof(client)
            );
    }

    private static IReadOnlyList<IChatClient> ModelsOf(IChatClient client) =>
        Plain(client).GetService<CheckedChatClient>() is not null
            ? throw new ArgumentException("Apply WithCheck to the whole chain, after Or.", nameof(client))
        : client is FallbackChatClient chain ? chain.Models
        : client.GetService<FallbackChatClient>() is null ? [client]
        : throw new ArgumentException("Add middleware to each model or to the whole chain, not to a part of the chain.", nameof(client));
}

/// <summary>Marks a model with its backend, for the journaled client above it.</summary>
internal sealed class BackendChatClient(IChatClient inner, string backend, ModelPrice? price) : DelegatingChatClient(inner)
{
    public string Backend => backend;

    public ModelPrice? Price => price;
}

/// <summary>Carries a check for the journaled client above it. Outside a step nothing would apply the check, so it refuses to be called there.</summary>
internal sealed class CheckedChatClient(IChatClient inner, Func<ChatResponse, string?> check) : DelegatingChatClient(inner)
{
    public Func<ChatResponse, string?> Check => check;

    /// <summary>Whether the agent gets a stream's parts before the check. The step then replays after a rejected answer.</summary>
    public bool StreamsLive { get; init; }

    /// <summary>A check in a gateway's program. It gets the answers with tool calls too, and says which are final.</summary>
    public Func<ChatResponse, CancellationToken, Task<RemoteVerdict>>? Remote { get; init; }

    public override Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    ) => EffectScope.Current?.Route is null ? throw Unjournaled() : base.GetResponseAsync(messages, options, cancellationToken);

    public override IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    ) => EffectScope.Current?.Route is null ? throw Unjournaled() : base.GetStreamingResponseAsync(messages, options, cancellationToken);

    private static InvalidOperationException Unjournaled() =>
        new("A model with a check must be called through context.Model, context.ToolLoop or context.Ask.");
}
