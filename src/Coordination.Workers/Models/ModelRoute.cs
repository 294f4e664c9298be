using System.Diagnostics;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>One model of a chain, or the only one.</summary>
/// <param name="Index">Its position in the chain.</param>
/// <param name="To">Its address.</param>
/// <param name="Backend">The backend that it names; null if it names none.</param>
/// <param name="Price">The price that the program has given it.</param>
internal sealed record ModelRoute(int Index, ModelAddress To, string? Backend, ModelPrice? Price)
{
    /// <summary>The name under which an undeclared endpoint's limit is learned; null if the client names neither endpoint nor model.</summary>
    public string? Endpoint =>
        To is { Endpoint: null, Model: null }
            ? null
            : Text.Bounded(
                BackendSettings.EndpointPrefix + string.Join('/', new[] { To.Endpoint ?? To.Provider, To.Model }.OfType<string>()),
                200
            );

    /// <summary>The provider's address, if the client names it.</summary>
    public Uri? Server { get; init; }

    /// <summary>Whether the client has <c>UseOpenTelemetry</c>, and its spans are collected.</summary>
    public bool IsInstrumented { get; init; }

    /// <summary>Whether it is OpenAI's client of Chat Completions, which has the same address as that of Responses.</summary>
    public bool IsChatCompletions { get; init; }

    public ProviderIdentity? Provider { get; init; }

    public ForwardedCall? Forwarded { get; init; }

    public PriceLookup Lookup =>
        new(To.Model, [.. Provider?.PricePrefixes ?? [], .. Backend is null ? [] : (string[])[Backend]], To.Provider);

    /// <summary>The attributes that the OpenTelemetry conventions give every call of this model.</summary>
    public KeyValuePair<string, object?>[] Tags =>
        [
            new("gen_ai.provider.name", Provider?.Name ?? To.Provider ?? "unknown"),
            new("server.address", Server?.Host),
            new("server.port", Server?.Port),
            new("gen_ai.request.model", To.Model),
        ];

    /// <summary>Names the model for people.</summary>
    public string Name => (To.Model ?? "an unnamed model") + (Backend is null ? "" : $" at '{Backend}'");

    /// <summary>Lists the models behind a client, in order.</summary>
    /// <param name="client">The provider's client or a chain, perhaps inside middleware.</param>
    /// <param name="options">The call's options. Their model name is meant for the first model.</param>
    /// <param name="price">The price that was passed with the call, which is the first model's, too.</param>
    public static List<ModelRoute> Of(IChatClient client, ChatOptions? options, ModelPrice? price) =>
        [
            .. (client.GetService<FallbackChatClient>()?.Models.Skip(1) ?? [])
                .Prepend(client)
                .Select(
                    (model, index) =>
                    {
                        var (known, marked) = (model.GetService<ChatClientMetadata>(), model.GetService<BackendChatClient>());
                        var name = index == 0 ? options?.ModelId ?? known?.DefaultModelId : known?.DefaultModelId ?? options?.ModelId;
                        var to = ModelAddress.Of(name, known?.ProviderName, known?.ProviderUri);
                        return new ModelRoute(index, to, marked?.Backend, (index == 0 ? price : null) ?? marked?.Price)
                        {
                            Provider = ProviderIdentity.Of(model, known),
                            Forwarded = model.GetService<ForwardedCall>(),
                            IsChatCompletions = ProviderIdentity.IsChatCompletions(model),
                            Server = known?.ProviderUri is { IsAbsoluteUri: true } server ? server : null,
                            IsInstrumented =
                                (model.GetService<ActivitySource>() ?? client.GetService<ActivitySource>())?.HasListeners() is true,
                        };
                    }
                ),
        ];
}
