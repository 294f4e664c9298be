using System.Collections.Concurrent;
using System.Net;
using System.Text;
using System.Text.Json;
using Coordination.Gateway;

namespace Coordination.Host.TestMode;

/// <summary>Takes the place of every provider in a test. Each backend answers with the next reply of its script.</summary>
internal sealed class ScriptedModels : HttpMessageHandler
{
    private readonly Dictionary<string, Script> scripts = new(StringComparer.Ordinal);
    private int replies;

    /// <summary>Names the last script that was too short; null if there was none.</summary>
    public string? Shortage { get; private set; }

    /// <summary>Declares a backend for each member of <paramref name="models"/>. Those of the environment do not exist in a test.</summary>
    public IServiceCollection AddTo(IServiceCollection services, JsonElement models)
    {
        foreach (var name in models.AsMembers().Select(backend => backend.Name))
            scripts[name] = new Script(new(models.Items(name)), []);
        var addresses = scripts.Keys.ToDictionary(
            name => $"COORDINATION_MODEL_{name.ToUpperInvariant()}_URL",
            name => $"http://scripted.invalid/{name}",
            StringComparer.Ordinal
        );
        return services.AddSingleton(new ModelBackends(addresses, this) { IsScripted = true });
    }

    public IReadOnlyList<JsonElement> RequestsOf(string backend) =>
        scripts.TryGetValue(backend, out var script)
            ? [.. script.Requests]
            : throw new InvalidOperationException($"The test has no script for the backend '{backend}'.");

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var (backend, route) = (request.RequestUri!.Segments[1].TrimEnd('/'), request.RequestUri.Segments[^1]);
        var (script, body) = (scripts[backend], JsonElement.Parse(await request.Content!.ReadAsStringAsync(cancellationToken)));
        script.Requests.Enqueue(body);
        if (!script.Replies.TryDequeue(out var next))
        {
            Shortage = $"The script of the backend '{backend}' had no reply left, so it answered with HTTP 400.";
            return Response(HttpStatusCode.BadRequest, "{}", "application/json");
        }
        if (next.Count("status") is { } status)
        {
            var (code, message) = (next.TextOrNull("code"), next.TextOrNull("message") ?? "A scripted error.");
            var error = JsonSerializer.Serialize(
                new
                {
                    type = "error",
                    error = new
                    {
                        type = code,
                        code,
                        message,
                    },
                }
            );
            return Response((HttpStatusCode)status, error, "application/json");
        }
        var reply = new ScriptedReply(next, Interlocked.Increment(ref replies), body.TextOrNull("model"));
        if (route == "embeddings")
            return Response(HttpStatusCode.OK, reply.Embeddings(body.TextOrNull("encoding_format") == "base64"), "application/json");
        return body.Flag("stream")
            ? Response(HttpStatusCode.OK, reply.Streamed(route), "text/event-stream")
            : Response(HttpStatusCode.OK, reply.Whole(route), "application/json");
    }

    private static HttpResponseMessage Response(HttpStatusCode status, string body, string mediaType) =>
        new(status) { Content = new StringContent(body, Encoding.UTF8, mediaType) };

    private sealed record Script(ConcurrentQueue<JsonElement> Replies, ConcurrentQueue<JsonElement> Requests);
}
