using System.Security.Cryptography;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Net.Http.Headers;

namespace Coordination.Api;

/// <summary>Serves each entry as an A2A 1.0 agent: its card, and the JSON-RPC binding.</summary>
internal sealed class A2AEndpoints(
    ToolCatalog catalog,
    ToolRuns runs,
    A2ATasks tasks,
    A2AStream stream,
    A2ATaskList list,
    StreamLimit streams,
    ReleaseDefaults? defaults = null
)
{
    private const string SendStreaming = "SendStreamingMessage";
    private const string Subscribe = "SubscribeToTask";

    public static void Add(IServiceCollection services) =>
        services.AddSingleton<A2ATasks>().AddSingleton<A2AStream>().AddSingleton<A2ATaskList>().AddSingleton<A2AEndpoints>();

    public static void Map(RouteGroupBuilder api)
    {
        var self = ((IEndpointRouteBuilder)api).ServiceProvider.GetRequiredService<A2AEndpoints>();
        api.MapPost("/agents/{name}/a2a", (HttpContext http, string name) => self.CallAsync(http, name));
        api.MapGet(
            "/agents/{name}/a2a/.well-known/agent-card.json",
            (HttpContext http, string name) => self.CardAsync(http, name, depth: 3)
        );
        // Clients look here if the agent's address has no slash at its end.
        api.MapGet("/agents/{name}/.well-known/agent-card.json", (HttpContext http, string name) => self.CardAsync(http, name, depth: 2));
    }

    private async Task<IResult> CardAsync(HttpContext http, string name, int depth)
    {
        var agent = await catalog.ResolveAsync(await AdmitAsync(http, name), http.RequestAborted);
        var request = http.Request;
        var url = $"{request.Scheme}://{request.Host.ToUriComponent()}{RequestPath.Above(request, depth)}/a2a/";
        var usesBearer = request.Headers.Authorization.ToString().StartsWith("Bearer ", StringComparison.OrdinalIgnoreCase);
        var card = JsonSerializer.SerializeToUtf8Bytes(A2ACard.Of(agent, url, usesBearer), ApiJson.Options);
        http.Response.Headers.CacheControl = "private, max-age=60";
        var version = new EntityTagHeaderValue($"\"{Convert.ToHexStringLower(SHA256.HashData(card), 0, 16)}\"");
        return Results.Bytes(card, "application/json; charset=utf-8", entityTag: version);
    }

    /// <summary>Refusals that concern access or load keep their HTTP status and <c>Retry-After</c>. The others are JSON-RPC errors.</summary>
    private async Task<IResult> CallAsync(HttpContext http, string name)
    {
        var tool = await AdmitAsync(http, name);
        JsonElement request = default;
        try
        {
            request = await RequestBody.ReadAsync(http.Request);
            return await DispatchAsync(http, tool, request);
        }
        catch (A2AError error)
        {
            return Refused(http.Request, request, error.Code, error.Message);
        }
        catch (ToolRefusal refusal) when (refusal.Status is 400 or 404 or 409 or 410 or 422)
        {
            var code =
                request.ValueKind == JsonValueKind.Undefined ? A2ACode.ParseError
                : refusal.Code is RefusalCode.NotFound or RefusalCode.Gone ? A2ACode.TaskNotFound
                : A2ACode.InvalidParams;
            return Refused(http.Request, request, code, refusal.Message);
        }
    }

    private async Task<IResult> DispatchAsync(HttpContext http, ServedTool tool, JsonElement request)
    {
        if (request.At("jsonrpc").AsString() != "2.0" || IdOf(request) is null || request.At("method").AsString() is not { } method)
            throw new A2AError(A2ACode.InvalidRequest, "Send one JSON-RPC 2.0 request with an id and a method.");
        // A request without the header stands for version 0.3, but previews of the .NET client omit it. The methods of 0.3 have other names.
        if (VersionOf(http.Request).Split('.') is not ([""] or ["1", "0", ..]) || method.Contains('/', StringComparison.Ordinal))
            throw new A2AError(A2ACode.VersionNotSupported, $"This agent supports only version {A2ACard.Version} of A2A.");
        if (method is SendStreaming or Subscribe)
            streams.Enter(http);

        var (caller, parameters, aborted) = (Caller.Of(http), request.At("params"), http.RequestAborted);
        if (parameters.At("historyLength").AsInteger() < 0 || parameters.At("configuration").At("historyLength").AsInteger() < 0)
            throw new A2AError(A2ACode.InvalidParams, "The parameter historyLength must not be negative.");
        if (method == "SendMessage" && parameters.At("configuration").At("returnImmediately").ValueKind != JsonValueKind.True)
            return Single(
                Response(
                    request,
                    new { task = (await tasks.SendAndWaitAsync(caller, tool, A2AMessage.In(parameters), aborted)).Snapshot() }
                )
            );
        var id = method is "SendMessage" or SendStreaming
            ? await tasks.SendAsync(caller, tool, A2AMessage.In(parameters), aborted)
            : parameters.At("id").AsString();
        switch (method)
        {
            case "SendMessage":
                var sent = await tasks.GetAsync(caller, tool, id, TimeSpan.Zero, aborted);
                return Single(Response(request, new { task = sent.Snapshot() }));
            case SendStreaming or Subscribe:
                var task = await tasks.GetAsync(caller, tool, id, TimeSpan.Zero, aborted);
                if (method == Subscribe && task.Run.Outcome is not null)
                    throw new A2AError(A2ACode.UnsupportedOperation, "The task has ended. Read it with GetTask.");
                var passesQuestions = method == Subscribe && defaults?.SubscribesPastQuestions is true;
                return new TurnResponse(
                    token => stream.FollowAsync(caller, task, passesQuestions, token).Select(update => Response(request, update)),
                    reason => Error(request, A2ACode.InternalError, reason)
                );
            case "GetTask":
                return Single(Response(request, (await tasks.GetAsync(caller, tool, id, TimeSpan.Zero, aborted)).Snapshot()));
            case "CancelTask":
                return Single(Response(request, (await tasks.CancelAsync(caller, tool, id, aborted)).Snapshot()));
            case "ListTasks":
                return Single(Response(request, await list.ListAsync(caller, tool, parameters, aborted)));
            case "GetExtendedAgentCard":
                throw new A2AError(A2ACode.UnsupportedOperation, $"This agent does not support {method}.");
            default:
                throw method.Contains("PushNotificationConfig", StringComparison.Ordinal)
                    ? A2AError.NoPushNotifications()
                    : new A2AError(A2ACode.MethodNotFound, "A2A has no such method.");
        }
    }

    private async Task<ServedTool> AdmitAsync(HttpContext http, string name)
    {
        var (caller, tool) = (Caller.Of(http), catalog.Get(name));
        var entry = new AuditEntry(caller.Viewer, AuditKind.Request, $"A2A agent {tool.Name}", null, "done");
        await runs.RequireAsync(caller, tool.Role, entry, http.RequestAborted);
        return tool;
    }

    private static string VersionOf(HttpRequest http) =>
        http.Headers["A2A-Version"].ToString() is { Length: > 0 } version ? version : http.Query["A2A-Version"].ToString();

    /// <summary>
    /// Previews of the .NET client take a JSON body for an empty stream, and would lose its error. The first names no version, and the second no user agent.
    /// Every client reads an error that is sent as an event.
    /// </summary>
    private static bool NeedsErrorAsEvent(HttpRequest http) => VersionOf(http) == "" || http.Headers.UserAgent.Count == 0;

    private IResult Refused(HttpRequest http, JsonElement request, A2ACode code, string message) =>
        request.At("method").AsString() is SendStreaming or Subscribe && (defaults?.FollowsA2A is not true || NeedsErrorAsEvent(http))
            ? Results.Text($"data: {Error(request, code, message)}\n\n", "text/event-stream")
            : Single(Error(request, code, message));

    private static IResult Single(string json) => Results.Text(json, "application/json");

    private static string Response(JsonElement request, object result) => Envelope(request, "result", result);

    private static string Error(JsonElement request, A2ACode code, string message) =>
        Envelope(
            request,
            "error",
            new
            {
                code = (int)code,
                message = Text.Bounded(message, 4_000),
                data = A2AError.DetailsOf(code),
            }
        );

    /// <summary>Unlike a property, an entry of a dictionary is written if it is null, as JSON-RPC requires of an unknown id.</summary>
    private static string Envelope(JsonElement request, string member, object value) =>
        JsonSerializer.Serialize(
            new Dictionary<string, object?>(StringComparer.Ordinal)
            {
                ["jsonrpc"] = "2.0",
                ["id"] = IdOf(request),
                [member] = value,
            },
            ApiJson.Options
        );

    private static JsonElement? IdOf(JsonElement request) =>
        request.At("id") is { ValueKind: JsonValueKind.String or JsonValueKind.Number } id ? id : null;
}
