using System.Collections.Concurrent;
using System.Text;
using System.Text.Json.Nodes;
using Coordination.Testing;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Models.Tests.RealServer;

/// <summary>A provider's SDK on one route of a <see cref="LlamaServer"/>, and the requests that it has sent.</summary>
internal sealed class Route : IDisposable
{
    /// <summary>Cached input is free, because the server does not count it.</summary>
    public static readonly ModelPrice Price = ModelPrice.FromUsd(1, 10, cachedInput: 0);

    private readonly ConcurrentQueue<JsonObject> requests = new();
    private readonly HttpClient http;

    public Route(Uri endpoint, WireFormat format)
    {
        http = new HttpClient(new Recorder(this) { InnerHandler = new SocketsHttpHandler { UseProxy = false } });
        // The server refuses previous_response_id.
        Client = SdkClients.Create(format, LlamaServer.Model, endpoint, http, new() { Stateless = true });
    }

    public IChatClient Client { get; }

    /// <summary>May change a request, or hold it back.</summary>
    public Func<JsonObject, Task>? BeforeRequest { get; set; }

    public IReadOnlyList<JsonObject> Requests => [.. requests];

    /// <summary>What the server's counters cost at <see cref="Price"/>.</summary>
    public static async Task<long> BillMicroUsdAsync(LlamaServer server)
    {
        var counters = await server.CountersAsync(TestContext.Current.CancellationToken);
        return counters.InputTokens + (10 * counters.OutputTokens);
    }

    /// <summary>The parts of a request that the model reads. The server shows it no response format.</summary>
    public static string PromptOf(JsonObject request) =>
        $"{request["system"]}{request["instructions"]}{request["messages"]}{request["input"]}";

    public void Dispose()
    {
        Client.Dispose();
        http.Dispose();
    }

    private sealed class Recorder(Route route) : DelegatingHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var body = JsonNode.Parse(await request.Content!.ReadAsStringAsync(cancellationToken))!.AsObject();
            route.requests.Enqueue(body);
            if (route.BeforeRequest is { } prepare)
            {
                await prepare(body);
                request.Content = new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json");
            }

            return await base.SendAsync(request, cancellationToken);
        }
    }
}
