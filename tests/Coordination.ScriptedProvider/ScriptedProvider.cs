using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Testing.Providers.Wire;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.AI;

namespace Coordination.Testing.Providers;

/// <summary>A model provider on loopback. It refuses what the real services refuse, and a script answers the rest.</summary>
public sealed class ScriptedProvider : IAsyncDisposable
{
    private readonly Func<ModelRequest, CancellationToken, Task<Reply>> script;
    private readonly IWire[] wires =
    [
        new ChatWire(),
        new ResponsesWire(),
        new AnthropicWire(),
        new GeminiWire(),
        new OllamaWire(),
        new EmbeddingsWire(WireFormat.OpenAIChat, "/embeddings"),
        new EmbeddingsWire(WireFormat.Gemini, ":batchEmbedContents"),
        new EmbeddingsWire(WireFormat.Ollama, "/api/embed"),
        new TokenCountWire(WireFormat.Anthropic, "/messages/count_tokens"),
        new TokenCountWire(WireFormat.OpenAIResponses, "/responses/input_tokens"),
    ];
    private readonly ConcurrentQueue<decimal> charges = new();
    private readonly ConcurrentQueue<ModelRequest> requests = new();
    private readonly ConcurrentQueue<Exception> scriptErrors = new();
    private readonly ConcurrentQueue<HttpClient> connections = new();
    private readonly LoopbackServer server;

    private ScriptedProvider(Func<ModelRequest, CancellationToken, Task<Reply>> script)
    {
        this.script = script;
        server = new LoopbackServer(ServeAsync);
    }

    /// <summary>The formats whose SDKs this project references, and for which <see cref="Client"/> makes a client.</summary>
    public static WireFormat[] Formats => [WireFormat.OpenAIChat, WireFormat.OpenAIResponses, WireFormat.Anthropic];

    /// <summary>What the answers so far cost by the <see cref="Tariff"/>, in US dollars, whatever usage they reported.</summary>
    public decimal Bill => charges.Sum();

    /// <summary>The base address for every SDK. The OpenAI routes answer with and without /v1.</summary>
    public Uri Endpoint => server.Endpoint;

    /// <summary>Every request in order of arrival, including refused ones and those that the script has yet to answer.</summary>
    public IReadOnlyList<ModelRequest> Requests => [.. requests];

    /// <summary>The rules that requests broke. Errors that the script asked for are not among them.</summary>
    public IReadOnlyList<Refusal> Refusals => [.. requests.Select(request => request.Refusal).OfType<Refusal>()];

    /// <summary>What the script threw. The client got HTTP 400 with the exception's text, so that no SDK retries.</summary>
    public IReadOnlyList<Exception> ScriptErrors => [.. scriptErrors];

    public static ScriptedProvider Start(Func<ModelRequest, Reply> script) => new((request, _) => Task.FromResult(script(request)));

    /// <summary>Scripts run concurrently. The token is cancelled when the client disconnects or the provider is disposed.</summary>
    public static ScriptedProvider Start(Func<ModelRequest, CancellationToken, Task<Reply>> script) => new(script);

    /// <summary>The real SDK of this format, connected to this provider.</summary>
    public IChatClient Client(WireFormat format, string? model = null, ClientSettings? settings = null)
    {
        settings ??= new();
        var http = Connect(settings.Handler);
        return SdkClients.Create(
            format,
            model ?? (format == WireFormat.Anthropic ? "claude-sonnet-4-5" : "gpt-4.1"),
            Endpoint,
            http,
            settings
        );
    }

    /// <summary>An HTTP client that reaches this provider under any host name, and nothing else. The provider disposes it.</summary>
    public HttpClient Connect(DelegatingHandler? outer)
    {
        var sockets = new SocketsHttpHandler { UseProxy = false, ConnectCallback = (_, token) => OpenAsync(token) };
        outer?.InnerHandler = sockets;
        var http = new HttpClient(outer ?? (HttpMessageHandler)sockets) { Timeout = Timeout.InfiniteTimeSpan };
        connections.Enqueue(http);
        return http;
    }

    /// <summary>Drops the stored responses and their items, as OpenAI does after 30 days.</summary>
    public void ExpireResponses() => wires.OfType<ResponsesWire>().Single().Expire();

    public async ValueTask DisposeAsync()
    {
        await server.DisposeAsync();
        while (connections.TryDequeue(out var http))
            http.Dispose();
    }

    private async ValueTask<Stream> OpenAsync(CancellationToken cancellationToken)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(IPAddress.Loopback, Endpoint.Port, cancellationToken);
        return new NetworkStream(socket, ownsSocket: true);
    }

    private async Task ServeAsync(HttpContext context)
    {
        var path = context.Request.Path.Value ?? "";
        if (
            !HttpMethods.IsPost(context.Request.Method)
            || wires.FirstOrDefault(w => path.EndsWith(w.Path, StringComparison.Ordinal)) is not { } wire
        )
        {
            context.Response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }

        using var reader = new StreamReader(context.Request.Body);
        var headers = context.Request.Headers.ToDictionary(h => h.Key, h => h.Value.ToString(), StringComparer.OrdinalIgnoreCase);
        var request = Read(wire, new ModelRequest(wire.Format, await reader.ReadToEndAsync(context.RequestAborted), headers), path);
        requests.Enqueue(request = request with { Target = path + context.Request.QueryString });

        var (status, body, reply) = request.Refusal is { } refusal ? Error(wire, refusal) : await AnswerAsync(wire, request, context);
        if (reply is not null && request.IsStreamed)
        {
            await EventStream.SendAsync(context, request, body, reply);
            return;
        }

        context.Response.StatusCode = status;
        context.Response.ContentType = "application/json";
        await context.Response.WriteAsync(reply?.Rewrite(body.ToJsonString()) ?? body.ToJsonString(), context.RequestAborted);
    }

    private async Task<(int Status, JsonNode Body, Reply? Reply)> AnswerAsync(IWire wire, ModelRequest request, HttpContext context)
    {
        try
        {
            var reply = await script(request, context.RequestAborted);
            if (reply.Hangs)
                await Task.Delay(Timeout.Infinite, context.RequestAborted);
            foreach (var (name, value) in reply.Headers)
                context.Response.Headers[name] = value;
            if (reply.RetryAfter is { } wait && wire.Format != WireFormat.Gemini)
                context.Response.Headers.RetryAfter = $"{Math.Ceiling(wait.TotalSeconds)}";
            if (reply.Failure is { } failure && Errors.Of(failure, request) is var error)
                return reply.FailsInsideSuccess
                    ? (200, Errors.InsideSuccess(request, error), reply)
                    : (
                        reply.Status ?? error.Status,
                        JsonNode.Parse(reply.Rewrite(Errors.Body(wire.Format, error, reply.RetryAfter).ToJsonString()))!,
                        null
                    );
            charges.Enqueue(Tariff.Of(reply));
            var answer = wire.Write(request, reply);
            reply.Edit?.Invoke(answer);
            return (200, answer, reply);
        }
        catch (Exception exception) when (exception is not OperationCanceledException || !context.RequestAborted.IsCancellationRequested)
        {
            scriptErrors.Enqueue(exception);
            return Error(wire, new Refusal("script", $"The test's script failed: {exception}"));
        }
    }

    private static ModelRequest Read(IWire wire, ModelRequest request, string path)
    {
        JsonObject? body;
        try
        {
            body = JsonNode.Parse(request.Body) as JsonObject;
        }
        catch (JsonException)
        {
            body = null;
        }
        if (body is null)
            return request with { Refusal = new("json", "The request body is not a JSON object.") };

        // Gemini has the model and the method in the path.
        var model = body.Text("model") ?? path.Split('/')[^1].Split(':')[0];
        return wire.Read(
            request with
            {
                Model = model,
                IsStreamed = body.Flag("stream") is true || path.Contains(":stream", StringComparison.Ordinal),
            },
            body
        );
    }

    private static (int Status, JsonNode Body, Reply? Reply) Error(IWire wire, Refusal error) =>
        (error.Status, Errors.Body(wire.Format, error), null);
}
