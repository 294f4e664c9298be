using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>A chain of models. The journaled client above it chooses the model for each try; outside a step the first one answers.</summary>
internal sealed class FallbackChatClient(IReadOnlyList<IChatClient> models) : IChatClient
{
    public IReadOnlyList<IChatClient> Models => models;

    private IChatClient Chosen => models.ElementAtOrDefault(EffectScope.Current?.Route ?? 0) ?? models[0];

    public Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    ) => Chosen.GetResponseAsync(messages, OptionsFor(Chosen, options), cancellationToken);

    public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    ) => Chosen.GetStreamingResponseAsync(messages, OptionsFor(Chosen, options), cancellationToken);

    /// <summary>Function invocation inside any of the models would bypass the journal, so it is found wherever it is.</summary>
    public object? GetService(Type serviceType, object? serviceKey = null) =>
        serviceKey is null && serviceType.IsInstanceOfType(this) ? this
        : serviceType == typeof(FunctionInvokingChatClient)
            ? models.Select(model => model.GetService(serviceType, serviceKey)).FirstOrDefault(found => found is not null)
        : models[0].GetService(serviceType, serviceKey);

    public void Dispose()
    {
        foreach (var model in models)
        {
            model.Dispose();
        }
    }

    /// <summary>A model name in the options is meant for the first model.</summary>
    private ChatOptions? OptionsFor(IChatClient model, ChatOptions? options)
    {
        if (model != models[0] && options?.ModelId is not null && model.GetService<ChatClientMetadata>()?.DefaultModelId is { } own)
        {
            options = options.Clone();
            options.ModelId = own;
        }

        return options;
    }
}
