using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Coordination.Telemetry.Tests;

/// <summary>Receives OTLP over HTTP on loopback. The field numbers are those of opentelemetry-proto.</summary>
internal sealed class OtlpReceiver : IAsyncDisposable
{
    private readonly WebApplication app;

    private OtlpReceiver()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        app = builder.Build();
        app.Urls.Add("http://127.0.0.1:0");
        app.Run(ReceiveAsync);
    }

    public string Url => app.Urls.Single();

    public ConcurrentQueue<ReceivedSpan> Spans { get; } = new();

    public ConcurrentQueue<(string Trace, string Text, Dictionary<string, object> Tags)> Logs { get; } = new();

    public ConcurrentQueue<(string Instance, string Name)> Metrics { get; } = new();

    public static async Task<OtlpReceiver> StartAsync()
    {
        var receiver = new OtlpReceiver();
        await receiver.app.StartAsync();
        return receiver;
    }

    public ValueTask DisposeAsync() => app.DisposeAsync();

    private async Task ReceiveAsync(HttpContext context)
    {
        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body, context.RequestAborted);
        // All three signals are lists of resources, with lists of scopes, with lists of items.
        var items =
            from resource in new ProtoMessage(body.ToArray()).All(1)
            let attributes = resource.One(1).Attributes(1)
            from scope in resource.All(2)
            from item in scope.All(2)
            select ((string)attributes["service.instance.id"], scope.One(1).Text(1), item);
        foreach (var (instance, source, item) in items)
        {
            switch (context.Request.Path.Value)
            {
                case "/v1/traces":
                    Spans.Enqueue(new ReceivedSpan(instance, source, item));
                    break;
                case "/v1/logs":
                    Logs.Enqueue((item.Hex(9), item.One(5).Text(1), item.Attributes(6)));
                    break;
                default:
                    Metrics.Enqueue((instance, item.Text(1)));
                    break;
            }
        }
    }
}

internal sealed class ReceivedSpan(string instance, string source, ProtoMessage span)
{
    public string Instance => instance;
    public string Source => source;
    public string Trace { get; } = span.Hex(1);
    public string Id { get; } = span.Hex(2);
    public string Parent { get; } = span.Hex(4);
    public string Name { get; } = span.Text(5);
    public ActivityKind Kind { get; } = (ActivityKind)(span.Number(6) - 1);
    public Dictionary<string, object> Tags { get; } = span.Attributes(9);
    public IReadOnlyList<string> LinkedTraces { get; } = [.. span.All(13).Select(link => link.Hex(1))];
    public bool IsError { get; } = span.One(15).Number(3) == 2;

    public override string ToString() => $"{Source}: {Name} ({string.Join(", ", Tags)})";
}
