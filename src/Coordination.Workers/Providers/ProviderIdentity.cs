using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>Who really serves a model. An SDK names only its protocol: that is <c>openai</c> for every compatible server.</summary>
/// <param name="Name">The provider's name in the OpenTelemetry conventions, where they have one.</param>
/// <param name="PricePrefixes">Its names in the price lists of LiteLLM and models.dev.</param>
internal sealed record ProviderIdentity(string Name, params string[] PricePrefixes)
{
    private static readonly ProviderIdentity Azure = new("azure.ai.openai", "azure", "azure_ai");
    private static readonly ProviderIdentity Gemini = new("gcp.gemini", "gemini", "google");

    /// <summary>By domain, including its subdomains.</summary>
    private static readonly (string Domain, ProviderIdentity Provider)[] Domains =
    [
        ("openai.azure.com", Azure),
        ("cognitiveservices.azure.com", Azure),
        ("services.ai.azure.com", new("azure.ai.inference", "azure_ai", "azure")),
        ("generativelanguage.googleapis.com", Gemini),
        ("api.anthropic.com", new("anthropic", "anthropic")),
        ("api.x.ai", new("x_ai", "xai")),
        ("mistral.ai", new("mistral_ai", "mistral")),
        ("api.groq.com", new("groq", "groq")),
        ("api.deepseek.com", new("deepseek", "deepseek")),
        ("openrouter.ai", new("openrouter", "openrouter")),
        ("api.together.xyz", new("together", "together_ai", "togetherai")),
        ("api.together.ai", new("together", "together_ai", "togetherai")),
        ("api.fireworks.ai", new("fireworks", "fireworks_ai", "fireworks-ai")),
        ("api.cerebras.ai", new("cerebras", "cerebras")),
        ("api.deepinfra.com", new("deepinfra", "deepinfra")),
        ("api.perplexity.ai", new("perplexity", "perplexity")),
        ("api.moonshot.ai", new("moonshot", "moonshot", "moonshotai")),
    ];

    /// <summary>The clients of OpenAI's SDK from which those of Azure's derive. A gateway in front of Azure has no domain that tells.</summary>
    private static readonly string[] OpenAIClients =
    [
        "OpenAI.Chat.ChatClient",
        "OpenAI.Responses.ResponsesClient",
        "OpenAI.Embeddings.EmbeddingClient",
    ];

    private static Type[] OpenAITypes =>
        field ??= [.. OpenAIClients.Select(name => Type.GetType($"{name}, OpenAI", throwOnError: false)).OfType<Type>()];

    /// <summary>Returns null if the SDK's own name is all that is known.</summary>
    public static ProviderIdentity? Of(IChatClient client, ChatClientMetadata? metadata)
    {
        var host = metadata?.ProviderUri is { IsAbsoluteUri: true } server ? $".{server.Host}" : "";
        return Array.Find(Domains, known => host.EndsWith($".{known.Domain}", StringComparison.OrdinalIgnoreCase)).Provider
            ?? (metadata?.ProviderName == "openai" && OpenAITypes.Any(type => IsAzure(client.GetService(type))) ? Azure : null);
    }

    public static bool IsChatCompletions(IChatClient client) =>
        OpenAITypes.Any(type => type.FullName == OpenAIClients[0] && client.GetService(type) is not null);

    private static bool IsAzure(object? client) => client?.GetType().Assembly.GetName().Name == "Azure.AI.OpenAI";
}
