using System.Globalization;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>A chain of models. The journaled client above it chooses the model for each try; outside a step the first one answers.</summary>
internal sealed class FallbackChatClient(IReadOnlyList<IChatClient> models) : IChatClient
{
    /// <summary>Marks the id of a conversation that a fallback has stored, so that later steps continue it there.</summary>
    private const string StoredByFallback = "fallback";

    public IReadOnlyList<IChatClient> Models => models;

    private int Chosen => EffectScope.Current?.Route is { } index && index < models.Count ? index : 0;

    /// <summary>Returns the position of the model that has stored a conversation, and its own id for it.</summary>
    public static (int Index, string Id) OwnerOf(string conversation) =>
        conversation.Split(':', 3) is [StoredByFallback, var position, var id]
        && int.TryParse(position, NumberStyles.None, CultureInfo.InvariantCulture, out var index)
            ? (index, id)
            : (0, conversation);

    public async Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        var index = Chosen;
        var response = await models[index].GetResponseAsync(messages, OptionsFor(index, options), cancellationToken);
        response.ConversationId = Marked(index, response.ConversationId);
        return response;
    }

    public async IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        var index = Chosen;
        await foreach (var update in models[index].GetStreamingResponseAsync(messages, OptionsFor(index, options), cancellationToken))
        {
            update.ConversationId = Marked(index, update.ConversationId);
            yield return update;
        }
    }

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

    private static string? Marked(int index, string? conversation) =>
        index > 0 && conversation is not null ? $"{StoredByFallback}:{index}:{conversation}" : conversation;

    /// <summary>A model name in the options is meant for the first model.</summary>
    private ChatOptions? OptionsFor(int index, ChatOptions? options)
    {
        if (index > 0 && options is not null)
        {
            options = options.Clone();
            options.ModelId = models[index].GetService<ChatClientMetadata>()?.DefaultModelId ?? options.ModelId;
            options.ConversationId = options.ConversationId is { } stored ? OwnerOf(stored).Id : null;
        }

        return options;
    }
}
