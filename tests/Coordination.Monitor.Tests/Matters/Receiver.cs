using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Coordination.Monitor.Tests.Matters;

/// <summary>Takes messages on this machine, and answers as the test says.</summary>
internal sealed class Receiver : IAsyncDisposable
{
    private readonly WebApplication app;
    private readonly Lock gate = new();

    private Receiver(WebApplication app) => this.app = app;

    public ConcurrentQueue<Received> Messages { get; } = new();

    /// <summary>By the number of the message, from 1.</summary>
    public Func<int, int> Answer { get; set; } = _ => StatusCodes.Status204NoContent;

    /// <summary>The header <c>Retry-After</c> of every response.</summary>
    public string? RetryAfter { get; set; }

    public Uri Url => new($"{app.Urls.First()}/hook");

    public static async Task<Receiver> StartAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        var receiver = new Receiver(builder.Build());
        receiver.app.Run(receiver.TakeAsync);
        await receiver.app.StartAsync(TestContext.Current.CancellationToken);
        return receiver;
    }

    private async Task TakeAsync(HttpContext context)
    {
        using var reader = new StreamReader(context.Request.Body);
        var body = await reader.ReadToEndAsync();
        var headers = context.Request.Headers;
        lock (gate)
        {
            Messages.Enqueue(
                new Received(
                    context.Request.Path,
                    body,
                    headers["webhook-id"]!,
                    headers["webhook-timestamp"]!,
                    headers["webhook-signature"]!
                )
            );
            context.Response.StatusCode = Answer(Messages.Count);
        }
        if (RetryAfter is not null)
            context.Response.Headers.RetryAfter = RetryAfter;
        if (context.Response.StatusCode == StatusCodes.Status307TemporaryRedirect)
            context.Response.Headers.Location = "/elsewhere";
    }

    public async ValueTask DisposeAsync()
    {
        await app.StopAsync();
        await app.DisposeAsync();
    }
}

internal sealed record Received(string Path, string Body, string Id, string Timestamp, string Signature)
{
    public JsonElement Json => JsonSerializer.Deserialize<JsonElement>(Body);
}
