using System.Collections.Concurrent;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Http;

namespace Coordination.TestHost;

/// <summary>Replaces models and the factory's HTTP clients with ones that refuse. A model keeps its name and its checks, on which a replay depends.</summary>
internal sealed class RefusingClients
{
    private readonly ConcurrentDictionary<string, bool> warnings = new(StringComparer.Ordinal);

    /// <summary>The models whose registration could not be used.</summary>
    public IEnumerable<string> Warnings => warnings.Keys.Order(StringComparer.Ordinal);

    public void Replace(IServiceCollection services)
    {
        for (var i = 0; i < services.Count; i++)
        {
            if (services[i] is var original && StandInFor(original.ServiceType) is { } standIn)
            {
                services[i] = new ServiceDescriptor(
                    original.ServiceType,
                    original.ServiceKey,
                    (provider, key) => Activator.CreateInstance(standIn, [Create(original, provider, key)])!,
                    original.Lifetime
                );
            }
        }

        services.TryAddSingleton<IChatClient>(_ => new Chat(Unnamed("An IChatClient is not registered")));
        services.TryAddKeyedSingleton<IChatClient>(
            KeyedService.AnyKey,
            (_, key) => new Chat(Unnamed($"The IChatClient '{key}' is not registered"))
        );
        // The outermost handler, so that no other one fetches a token or retries.
        services.PostConfigureAll<HttpClientFactoryOptions>(options =>
            options.HttpMessageHandlerBuilderActions.Add(builder => builder.AdditionalHandlers.Insert(0, new Http()))
        );
    }

    private static Type? StandInFor(Type service) =>
        service == typeof(IChatClient) ? typeof(Chat)
        : service.IsConstructedGenericType && service.GetGenericTypeDefinition() == typeof(IEmbeddingGenerator<,>)
            ? typeof(Embeddings<,>).MakeGenericType(service.GenericTypeArguments)
        : null;

    private object? Create(ServiceDescriptor service, IServiceProvider provider, object? key)
    {
        try
        {
            return service.IsKeyedService
                ? service.KeyedImplementationInstance
                    ?? service.KeyedImplementationFactory?.Invoke(provider, key)
                    ?? ActivatorUtilities.CreateInstance(provider, service.KeyedImplementationType!)
                : service.ImplementationInstance
                    ?? service.ImplementationFactory?.Invoke(provider)
                    ?? ActivatorUtilities.CreateInstance(provider, service.ImplementationType!);
        }
        catch (Exception error)
        {
            return Unnamed($"Creating an {service.ServiceType.Name.Split('`')[0]} threw {error.GetType().Name}");
        }
    }

    private object? Unnamed(string cause)
    {
        warnings[$"{cause}, so a change of its model was not checked."] = true;
        return null;
    }

    private sealed class Chat(object? original) : IChatClient
    {
        public Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw OutsideCalls.Refuse("an IChatClient");

        public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw OutsideCalls.Refuse("an IChatClient");

        public object? GetService(Type serviceType, object? serviceKey = null) =>
            serviceKey is null && serviceType.IsInstanceOfType(this)
                ? this
                : (original as IChatClient)?.GetService(serviceType, serviceKey);

        public void Dispose() { }
    }

    private sealed class Embeddings<TInput, TEmbedding>(object? original) : IEmbeddingGenerator<TInput, TEmbedding>
        where TEmbedding : Embedding
    {
        public Task<GeneratedEmbeddings<TEmbedding>> GenerateAsync(
            IEnumerable<TInput> values,
            EmbeddingGenerationOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw OutsideCalls.Refuse("an IEmbeddingGenerator");

        public object? GetService(Type serviceType, object? serviceKey = null) =>
            serviceKey is null && serviceType.IsInstanceOfType(this)
                ? this
                : (original as IEmbeddingGenerator)?.GetService(serviceType, serviceKey);

        public void Dispose() { }
    }

    private sealed class Http : DelegatingHandler
    {
        protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellationToken) =>
            throw OutsideCalls.Refuse("an HttpClient");

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            throw OutsideCalls.Refuse("an HttpClient");
    }
}
