using System.ClientModel;
using System.ClientModel.Primitives;
using Azure.AI.OpenAI;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using OllamaSharp;
using OpenAI;

namespace Coordination.Models.Tests.Conformance;

public enum Sdk
{
    OpenAIChat,
    OpenAIResponses,
    Azure,
    Anthropic,
    Google,
    Ollama,

    /// <summary>OpenAI's SDK at a compatible server. It has Mistral's host name, and its rule for call ids.</summary>
    Gateway,
}

/// <summary>Connects the real SDKs to a scripted provider. Each has <see cref="EffectHttpHandler"/> unless a test leaves it out.</summary>
internal static class Sdks
{
    private const string Key = "scripted-key";

    public static readonly Sdk[] All = Enum.GetValues<Sdk>();
    public static readonly bool[] WholeAndStreamed = [false, true];

    /// <summary>The scripted provider's tariff.</summary>
    public static readonly ModelPrice FullPrice = Rates(1) with
    {
        WebSearchPerThousand = 10_000_000,
        Priority = Rates(2),
        Flex = Rates(0.5m),
    };

    public static IChatClient Chat(this ScriptedProvider provider, Sdk sdk, string model = "m", bool withHandler = true)
    {
        var handler = withHandler ? new EffectHttpHandler() : null;
        return sdk switch
        {
            Sdk.OpenAIChat => provider.Client(WireFormat.OpenAIChat, model, new() { Handler = handler }),
            Sdk.OpenAIResponses => provider.Client(WireFormat.OpenAIResponses, model, new() { Handler = handler }),
            Sdk.Anthropic => provider.Client(WireFormat.Anthropic, model, new() { Handler = handler }),
            Sdk.Google => Gemini(provider, handler).AsIChatClient(model),
            Sdk.Ollama => Ollama(provider, handler, model),
            _ => OpenAI(provider, handler, sdk).GetChatClient(model).AsIChatClient(),
        };
    }

    public static IEmbeddingGenerator<string, Embedding<float>> Embeddings(this ScriptedProvider provider, Sdk sdk) =>
        sdk switch
        {
            Sdk.Google => Gemini(provider, new EffectHttpHandler()).AsIEmbeddingGenerator("m"),
            Sdk.Ollama => Ollama(provider, new EffectHttpHandler(), "m"),
            _ => OpenAI(provider, new EffectHttpHandler(), sdk).GetEmbeddingClient("m").AsIEmbeddingGenerator(),
        };

    public static Task<ChatResponse> AskAsync(this IChatClient client, bool isStreamed, ChatOptions? options = null) =>
        client.AskAsync(Shop.Prompt, isStreamed, options);

    public static Task<ChatResponse> AskAsync(
        this IChatClient client,
        IList<ChatMessage> prompt,
        bool isStreamed,
        ChatOptions? options = null
    ) => isStreamed ? client.GetStreamingResponseAsync(prompt, options).ToChatResponseAsync() : client.GetResponseAsync(prompt, options);

    /// <summary>A provider that gives these replies in turn, and then repeats the last.</summary>
    public static ScriptedProvider InTurn(params Reply[] replies)
    {
        var asked = -1;
        return ScriptedProvider.Start(_ => replies[Math.Min(Interlocked.Increment(ref asked), replies.Length - 1)]);
    }

    private static ModelPrice Rates(decimal factor) =>
        ModelPrice.FromUsd(2 * factor, 10 * factor, 0.2m * factor) with
        {
            CacheWritePerMillion = (long)(2_500_000 * factor),
            HourCacheWritePerMillion = (long)(4_000_000 * factor),
        };

    private static OpenAIClient OpenAI(ScriptedProvider provider, DelegatingHandler? handler, Sdk sdk)
    {
        var (transport, retries) = (new HttpClientPipelineTransport(provider.Connect(handler)), new ClientRetryPolicy(0));
        var endpoint = sdk == Sdk.Gateway ? new Uri("http://api.mistral.ai/v1") : provider.Endpoint;
        return sdk == Sdk.Azure
            ? new AzureOpenAIClient(endpoint, new ApiKeyCredential(Key), new() { Transport = transport, RetryPolicy = retries })
            : new OpenAIClient(
                new ApiKeyCredential(Key),
                new()
                {
                    Endpoint = endpoint,
                    Transport = transport,
                    RetryPolicy = retries,
                }
            );
    }

    private static Google.GenAI.Client Gemini(ScriptedProvider provider, DelegatingHandler? handler) =>
        new(
            vertexAI: false,
            apiKey: Key,
            httpOptions: new()
            {
                BaseUrl = provider.Endpoint.GetLeftPart(UriPartial.Authority),
                RetryOptions = new() { Attempts = 1 },
            },
            clientOptions: new() { HttpClientFactory = () => provider.Connect(handler) }
        );

    private static OllamaApiClient Ollama(ScriptedProvider provider, DelegatingHandler? handler, string model)
    {
        var http = provider.Connect(handler);
        http.BaseAddress = provider.Endpoint;
        return new OllamaApiClient(http, model);
    }
}
