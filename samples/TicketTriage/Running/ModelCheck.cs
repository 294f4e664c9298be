using System.ClientModel;
using System.ClientModel.Primitives;
using System.Text.Json;
using Microsoft.Extensions.AI;
using OpenAI;

namespace TicketTriage.Running;

/// <summary>
/// Finds a wrong key, address or model before any agent starts. It asks for a short typed answer, because a list of models
/// proves little: llama.cpp shows it without a key, and a gateway's is incomplete. The sample Research compiles this file too.
/// </summary>
/// <param name="endpoint">An OpenAI-compatible endpoint.</param>
/// <param name="key">Null if the user has set none.</param>
/// <param name="settings">The names by which the user sets the address, the model and the key.</param>
internal sealed class ModelCheck(Uri endpoint, string? key, (string Endpoint, string Model, string Key) settings)
{
    private const string UnknownModel = "no-such-model";
    private const int LongestMessage = 300;

    public float? Temperature { get; init; }

    /// <summary>The pauses before a busy or loading server is asked again. Without any, a busy server passes the check.</summary>
    public IReadOnlyList<TimeSpan> Pauses { get; init; } = [];

    // Without the user information and the query, which may hold a secret.
    private string Address => endpoint.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped);

    /// <summary>Returns the cause and its remedy, or null if the model can be used.</summary>
    public async Task<string?> FindFaultAsync(string model, CancellationToken cancellationToken)
    {
        if (key is not null && key.Any(character => character is < ' ' or > '~'))
        {
            return $"{settings.Key} contains a line break or another character that no key has.";
        }

        Console.WriteLine($"Checking the model {model} at {Address}");
        using var sockets = new SocketsHttpHandler { ConnectTimeout = TimeSpan.FromSeconds(15) };
        using var http = new HttpClient(sockets) { Timeout = Timeout.InfiniteTimeSpan };
        using var transport = new HttpClientPipelineTransport(http);
        var client = new OpenAIClient(
            new ApiKeyCredential(key ?? "none"),
            new OpenAIClientOptions
            {
                Endpoint = endpoint,
                Transport = transport,
                RetryPolicy = new ClientRetryPolicy(0),
                NetworkTimeout = TimeSpan.FromMinutes(10),
            }
        );

        var error = await AskAsync(client, model, cancellationToken);
        for (var i = 0; i < Pauses.Count && IsBusy(error); i++)
        {
            Console.WriteLine($"Waiting for the model: {Quote(error!.Message)} (Ctrl+C ends this)");
            await Task.Delay(Pauses[i], cancellationToken);
            error = await AskAsync(client, model, cancellationToken);
        }

        if (error is not null)
        {
            return IsBusy(error) && Pauses.Count == 0 ? null : $"The model {model} at {Address} cannot be used. {Explain(error)}";
        }

        // A server that refuses an invented name has accepted the user's name, whatever it lists.
        var listed = await ListAsync(client, cancellationToken);
        return
            listed.Count == 0
            || listed.Exists(name => Matches(name, model))
            || await AskAsync(client, UnknownModel, cancellationToken) is not null
            ? null
            : $"{Address} answers for any name, but has no model {model}. It lists {Quote(string.Join(", ", listed))}. Check {settings.Model}.";
    }

    private async Task<Exception?> AskAsync(OpenAIClient client, string model, CancellationToken cancellationToken)
    {
        try
        {
            using var chat = client.GetChatClient(model).AsIChatClient();
            var options = new ChatOptions { Temperature = Temperature, ResponseFormat = ChatResponseFormat.ForJsonSchema<Readiness>() };
            await chat.GetResponseAsync("""Answer with this JSON: {"ready":true}""", options, cancellationToken);
            return null;
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            return error;
        }
    }

    /// <summary>Returns the names and aliases of the server's models; none if it has no readable list.</summary>
    private static async Task<List<string>> ListAsync(OpenAIClient client, CancellationToken cancellationToken)
    {
        try
        {
            var result = await client.GetOpenAIModelClient().GetModelsAsync(new RequestOptions { CancellationToken = cancellationToken });
            var models = result.GetRawResponse().Content.ToObjectFromJson<ModelList>(JsonSerializerOptions.Web)?.Data ?? [];
            return
            [
                .. models.SelectMany(model => (model?.Aliases ?? []).Prepend(model?.Id)).OfType<string>().Distinct(StringComparer.Ordinal),
            ];
        }
        catch (Exception) when (!cancellationToken.IsCancellationRequested)
        {
            return [];
        }
    }

    // A gateway lists wildcards, Ollama adds a tag, and llama.cpp names a model after its file.
    private static bool Matches(string listed, string model)
    {
        return listed.Contains('*', StringComparison.Ordinal) || Bare(listed).Equals(Bare(model), StringComparison.OrdinalIgnoreCase);

        static string Bare(string name) =>
            name.Split('/', '\\')[^1].Replace(":latest", "", StringComparison.Ordinal).Replace(".gguf", "", StringComparison.Ordinal);
    }

    private static bool IsBusy(Exception? error) =>
        error is ClientResultException { Status: 408 or 429 or >= 500 }
        && !error.Message.Contains("insufficient_quota", StringComparison.Ordinal);

    private string Explain(Exception error) =>
        error switch
        {
            // The server's message may repeat a part of the key.
            ClientResultException { Status: 401 or 403 } refused =>
                $"The server refused access with HTTP {refused.Status}. {(key is null ? "Set" : "Check")} {settings.Key}.",
            ClientResultException { Status: > 0 } =>
                $"{Quote(error.Message)}. Check {settings.Model}, and that {settings.Endpoint} has the API's path, such as /v1.",
            ClientResultException or HttpRequestException or IOException or OperationCanceledException =>
                $"The server did not answer: {Quote(error.GetBaseException().Message)}. Check {settings.Endpoint}.",
            _ => $"The answer is not a chat completion. Check {settings.Endpoint}.",
        };

    /// <summary>Returns a server's text as one short line, without the key.</summary>
    private string Quote(string text)
    {
        var hidden = string.IsNullOrWhiteSpace(key) ? text : text.Replace(key.Trim(), "***", StringComparison.Ordinal);
        var line = string.Join(' ', hidden.Split(default(char[]), StringSplitOptions.RemoveEmptyEntries)).TrimEnd('.');
        return line[..Math.Min(line.Length, LongestMessage)];
    }

    internal sealed record Readiness(bool Ready);

    internal sealed record ModelList(ListedModel?[]? Data);

    internal sealed record ListedModel(string? Id, string?[]? Aliases);
}
