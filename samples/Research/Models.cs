using System.ClientModel;
using System.Net;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.AI;
using OpenAI;
using TicketTriage.Running;

namespace Research;

internal static class Models
{
    private const string DefaultModel = "gpt-4.1";

    /// <summary>Returns what is wrong with the key, the address or a model. The default fallback may be missing at the endpoint.</summary>
    public static async Task<string?> FindFaultAsync(IConfiguration settings)
    {
        if (settings["endpoint"] is not { } url)
            return null;
        if (!Uri.TryCreate(url, UriKind.Absolute, out var endpoint) || endpoint.Scheme is not ("http" or "https"))
            return "--endpoint must be a URI such as http://localhost:11434/v1.";
        var key = settings["OPENAI_API_KEY"] is { Length: > 0 } secret ? secret : null;
        return await CheckAsync("--model", settings["model"] ?? DefaultModel)
            ?? (settings["fallback"] is { } fallback ? await CheckAsync("--fallback", fallback) : null);

        Task<string?> CheckAsync(string option, string model) =>
            new ModelCheck(endpoint, key, ("--endpoint", option, "$OPENAI_API_KEY")).FindFaultAsync(model, CancellationToken.None);
    }

    /// <summary>Adds a model with its fallback: at an OpenAI-compatible endpoint, or scripted if none is set.</summary>
    public static void AddModels(this IServiceCollection services, IConfiguration settings)
    {
        services.AddSingleton(Create(settings["model"] ?? DefaultModel).Or(Create(settings["fallback"] ?? "gpt-4.1-mini")));

        IChatClient Create(string name)
        {
            services.AddModelPrice(name, ModelPrice.FromUsd(settings.GetValue("input-price", 2m), settings.GetValue("output-price", 8m)));
            var key = new ApiKeyCredential(settings["OPENAI_API_KEY"] is { Length: > 0 } secret ? secret : "none");
            return settings["endpoint"] is { } url
                ? new OpenAIClient(key, new() { Endpoint = new Uri(url) }).GetChatClient(name).AsIChatClient()
                : new ScriptedModel(name);
        }
    }

    /// <summary>Streams an answer to the browser. If a crash makes the library repeat the call, it replaces the text.</summary>
    public static async Task<Note> WriteAsync(this IChatClient model, AgentContext context, List<ChatMessage> chat, string name)
    {
        var text = "";
        await foreach (var part in context.Model(model).GetStreamingResponseAsync(chat))
        {
            context.Publish(part.Text, name);
            text += part.Text;
        }
        return new Note(text);
    }
}

/// <summary>Stands in for an LLM by repeating its prompt. The first model fails one question, so that the fallback answers.</summary>
internal sealed class ScriptedModel(string name) : IChatClient
{
    public Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> chat,
        ChatOptions? options = null,
        CancellationToken token = default
    ) => GetStreamingResponseAsync(chat, options, token).ToChatResponseAsync(token);

    public async IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> chat,
        ChatOptions? options = null,
        [EnumeratorCancellation] CancellationToken token = default
    )
    {
        var answer = (options?.ResponseFormat as ChatResponseFormatJson)?.SchemaName switch
        {
            nameof(Outline) => """{"questions":["How does it work?","What does it cost?","What are the risks?"]}""",
            nameof(Review) => """{"publish":true,"reason":"It follows the findings."}""",
            _ when name == "gpt-4.1" && chat.Count() == 1 && chat.Last().Text.Contains("risks") => throw new HttpRequestException(
                null,
                null,
                HttpStatusCode.ServiceUnavailable
            ),
            _ => $"This scripted text stands in for what {name} would write, word by word, if it were asked: {chat.Last().Text}",
        };
        foreach (var word in answer.Split(' '))
        {
            await Task.Delay(120, token);
            yield return new(ChatRole.Assistant, [new TextContent($"{word} "), new UsageContent(new() { OutputTokenCount = 1 })]);
        }
    }

    public object? GetService(Type type, object? key = null) =>
        type == typeof(ChatClientMetadata) ? new ChatClientMetadata(null, null, name) : null;

    public void Dispose() { }
}
