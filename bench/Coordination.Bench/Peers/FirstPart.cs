using System.Text.Json;
using Coordination.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Coordination.Bench.Peers;

/// <summary>What the gateway adds to the first part of a streamed answer. Each run makes the same call directly and through the gateway.</summary>
internal static class FirstPart
{
    private const int Calls = 100;

    public static async Task<bool> MeasureAsync(RabbitServer rabbit, PostgresServer postgres, TextWriter output, CancellationToken ct)
    {
        var (builder, port) = (WebApplication.CreateSlimBuilder(), FreePort.Next());
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls($"http://127.0.0.1:{port}");
        await using var provider = builder.Build();
        provider.MapPost("/v1/chat/completions", AnswerAsync);
        await provider.StartAsync(ct);
        var table = new MarkdownTable(["contender", "direct p50 ms>", "gateway p50 ms>", "added p50 ms>", "added p95 ms>"]);
        foreach (var contender in Contender.All.Where(one => one.IsDeployed))
        {
            await using var running = await Running.DeployAsync(
                contender with
                {
                    Path = "/api/v1/agents/stream/runs?wait=25",
                },
                rabbit,
                postgres,
                ct,
                port
            );
            using var load = new Load(running, database: null);
            await load.WarmUpAsync(ct);
            List<(double Direct, double Gateway)> times = [];
            while (times.Count < Calls)
            {
                var result = JsonElement.Parse(await load.RunOnceAsync(ct)).GetProperty("output");
                times.Add((result.GetProperty("direct").GetDouble(), result.GetProperty("gateway").GetDouble()));
            }
            double[] added = [.. times.Select(one => one.Gateway - one.Direct).Order()];
            table.Add(
                contender.Name,
                $"{Percentile.Median(times.Select(one => one.Direct)):0.0}",
                $"{Percentile.Median(times.Select(one => one.Gateway)):0.0}",
                $"{Percentile.Of(added, 0.5):0.0}",
                $"{Percentile.Of(added, 0.95):0.0}"
            );
        }
        await output.WriteLineAsync($"{table}", CancellationToken.None);
        return true;
    }

    /// <summary>Sends the first part at once and the rest later, so that a gateway which waited for the end would be noticed.</summary>
    private static async Task AnswerAsync(HttpContext http)
    {
        await http.Request.Body.CopyToAsync(Stream.Null, http.RequestAborted);
        http.Response.ContentType = "text/event-stream";
        await SendAsync("""{"id":"1","model":"scripted","choices":[{"index":0,"delta":{"role":"assistant","content":"Hello"}}]}""");
        await Task.Delay(TimeSpan.FromMilliseconds(50), http.RequestAborted);
        await SendAsync("""{"id":"1","model":"scripted","choices":[{"index":0,"delta":{"content":"."},"finish_reason":"stop"}]}""");
        await SendAsync("""{"id":"1","model":"scripted","choices":[],"usage":{"prompt_tokens":20000,"completion_tokens":2}}""");
        await SendAsync("[DONE]");

        Task SendAsync(string data) => http.Response.WriteAsync($"data: {data}\n\n", http.RequestAborted);
    }
}
