using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Coordination.Gateway;

namespace Coordination.Host.Tests.Programs;

/// <summary>
/// A program that speaks the gateway's protocol without an SDK. A step's input has a <c>script</c>: requests that it makes one after the other. It returns what
/// they delivered. The member <c>body</c> of a request is the script of its call, and <c>probeBody</c> that of its probe.
/// </summary>
internal sealed class ScriptedProgram : IDisposable
{
    public const string Hello =
        """{"type":"hello","protocol":1,"token":"secret","agents":[{"contract":"script.v1","compensates":true,"cleansUp":true}]}""";

    private static readonly string[] OneWay =
    [
        "branch",
        "cancel",
        "publish",
        "progress",
        "emit",
        "missing",
        "set",
        "spent",
        "timeout",
        "return",
    ];

    private readonly TcpClient client = new() { NoDelay = true };
    private readonly Dictionary<int, Scope> scopes = [];

    public ConcurrentQueue<JsonNode> Received { get; } = new();

    public Task Serving { get; private set; } = Task.CompletedTask;

    public Task<ProgramConnection> ConnectAsync(string hello = Hello) =>
        ProgramConnection.OpenAsync(
            new GatewayOptions { Token = "secret", Listening = address => Serving = ServeAsync(address, hello) },
            TestContext.Current.CancellationToken
        );

    public async Task ServeAsync(IPEndPoint address, string hello)
    {
        await client.ConnectAsync(address);
        using var reader = new StreamReader(client.GetStream());
        var writer = new StreamWriter(client.GetStream()) { AutoFlush = true };
        await writer.WriteAsync(hello + "\n");
        while (await reader.ReadLineAsync() is { } line)
        {
            var message = JsonNode.Parse(line)!;
            Received.Enqueue(message);
            if (ScopeOf(message) is { } scope)
            {
                var batch = new JsonObject
                {
                    ["type"] = "batch",
                    ["scope"] = (int)message["scope"]!,
                    ["requests"] = NextRequests(scope),
                    ["ends"] = true,
                };
                await writer.WriteAsync(batch.ToJsonString() + "\n");
            }
        }
    }

    public void Dispose() => client.Dispose();

    private Scope? ScopeOf(JsonNode message)
    {
        switch ((string?)message["type"])
        {
            case "start":
                return scopes[(int)message["scope"]!] = new Scope(
                    (string?)message["method"] == "execute" ? message["input"]!["script"]!.AsArray() : []
                );
            case "call":
                var request = scopes[(int)message["of"]!].Script[(int)message["request"]! - 1]!;
                return scopes[(int)message["scope"]!] = new Scope(
                    request[(string?)message["function"] == "probe" ? "probeBody" : "body"]!.AsArray()
                );
            case "deliver":
                var scope = scopes[(int)message["scope"]!];
                scope.Values.Add((message["error"]?["kind"] ?? message["value"])?.DeepClone());
                return scope;
            default:
                return null;
        }
    }

    private static JsonArray NextRequests(Scope scope)
    {
        JsonArray requests = [];
        while (!scope.HasReturned)
        {
            var request =
                scope.Script.ElementAtOrDefault(scope.Made)?.DeepClone()
                ?? new JsonObject { ["op"] = "return", ["value"] = scope.Values.DeepClone() };
            (request["after"], request["id"]) = (scope.Made, ++scope.Made);
            requests.Add(request);
            scope.HasReturned = (string?)request["op"] == "return";
            if (!OneWay.Contains((string?)request["op"]))
                break;
        }
        return requests;
    }

    private sealed record Scope(JsonArray Script)
    {
        public JsonArray Values { get; } = [];
        public int Made { get; set; }
        public bool HasReturned { get; set; }
    }
}
