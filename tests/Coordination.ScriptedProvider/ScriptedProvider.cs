using System.Collections.Concurrent;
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
    private readonly IWire[] wires = [new ChatWire(), new ResponsesWire(), new AnthropicWire()];
    private readonly ConcurrentQueue<ModelRequest> requests = new();
    private readonly ConcurrentQueue<Exception> scriptErrors = new();
    private readonly ConcurrentQueue<HttpClient> connections = new();
    private readonly LoopbackServer server;

    private ScriptedProvider(Func<ModelRequest, CancellationToken, Task<Reply>> script)
    {
        this.script = script;
        server = new LoopbackServer(ServeAsync);
    }

    /// <summary>The base address for either SDK. The OpenAI routes answer with and without /v1.</summary>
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
        HttpMessageHandler handler = new SocketsHttpHandler { UseProxy = false };
        if (settings.Handler is { } outer)
        {
            outer.InnerHandler = handler;
            handler = outer;
        }
        var http = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
        connections.Enqueue(http);
        return SdkClients.Create(
            format,
            model ?? (format == WireFormat.Anthropic ? "claude-sonnet-4-5" : "gpt-4.1"),
            Endpoint,
            http,
            settings
        );
    }

    public async ValueTask DisposeAsync()
    {
        await server.DisposeAsync();
        while (connections.TryDequeue(out var http))
            http.Dispose();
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
        var request = Read(wire, new ModelRequest(wire.Format, await reader.ReadToEndAsync(context.RequestAborted), headers));
        requests.Enqueue(request);

        var (status, body, reply) = request.Refusal is { } refusal ? Error(wire, refusal) : await AnswerAsync(wire, request, context);
        if (reply is not null && request.Json.Flag("stream") is true)
        {
            await EventStream.SendAsync(context, request, body, reply);
            return;
        }

        context.Response.StatusCode = status;
        context.Response.ContentType = "application/json";
        await context.Response.WriteAsync(body.ToJsonString(), context.RequestAborted);
    }

    private async Task<(int Status, JsonNode Body, Reply? Reply)> AnswerAsync(IWire wire, ModelRequest request, HttpContext context)
    {
        try
        {
            var reply = await script(request, context.RequestAborted);
            if (reply.RetryAfter is { } wait)
                context.Response.Headers.RetryAfter = $"{Math.Ceiling(wait.TotalSeconds)}";
            return reply.Failure is { } failure ? Error(wire, Errors.Of(failure, request)) : (200, wire.Write(request, reply), reply);
        }
        catch (Exception exception) when (exception is not OperationCanceledException || !context.RequestAborted.IsCancellationRequested)
        {
            scriptErrors.Enqueue(exception);
            return Error(wire, new Refusal("script", $"The test's script failed: {exception}"));
        }
    }

    private static ModelRequest Read(IWire wire, ModelRequest request)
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

        return wire.Read(request with { Model = body.Text("model") ?? "" }, body);
    }

    private static (int Status, JsonNode Body, Reply? Reply) Error(IWire wire, Refusal error) =>
        (error.Status, Errors.Body(wire.Format, error), null);
}
