using System.ClientModel;
using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.AI;
using OpenAI;

namespace Coordination.Bench.Journal;

/// <summary>The prompt of a stream. The provider starts the streams of a round when all have connected.</summary>
internal sealed record StreamRound(Guid Id, int Streams, int Parts);

/// <summary>Streams OpenAI chat completions at a fixed rate. Each part is the time at which it was sent, by the machine's monotonic clock, and a space.</summary>
internal sealed class PacedProvider
{
    public const int PartsPerSecond = 30;

    private readonly ConcurrentDictionary<Guid, Gate> rounds = new();

    public static IChatClient Client(string url) =>
        new OpenAIClient(new ApiKeyCredential("bench"), new OpenAIClientOptions { Endpoint = new Uri(url) })
            .GetChatClient("paced")
            .AsIChatClient();

    public async Task AnswerAsync(HttpContext http)
    {
        var request = await http.Request.ReadFromJsonAsync<JsonElement>(http.RequestAborted);
        var round = JsonSerializer.Deserialize<StreamRound>(request.GetProperty("messages")[0].GetProperty("content").GetString()!)!;
        await rounds.GetOrAdd(round.Id, _ => new Gate()).ArriveAsync(round.Streams).WaitAsync(http.RequestAborted);
        http.Response.ContentType = "text/event-stream";
        // Real streams do not start in step.
        await Task.Delay(Random.Shared.Next(250), http.RequestAborted);
        using var pace = new PeriodicTimer(TimeSpan.FromSeconds(1.0 / PartsPerSecond));
        for (var part = 0; part < round.Parts && await pace.WaitForNextTickAsync(http.RequestAborted); part++)
            await SendAsync($$"""{"role":"assistant","content":"{{Stopwatch.GetTimestamp()}} "}""", "null");
        await SendAsync("{}", "\"stop\"");
        await http.Response.WriteAsync("data: [DONE]\n\n", http.RequestAborted);

        Task SendAsync(string delta, string finish) =>
            http.Response.WriteAsync(
                $$"""data: {"id":"1","object":"chat.completion.chunk","created":1,"model":"paced","choices":[{"index":0,"delta":{{delta}},"finish_reason":{{finish}}}]}"""
                    + "\n\n",
                http.RequestAborted
            );
    }

    private sealed class Gate
    {
        private readonly TaskCompletionSource open = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int arrived;

        public Task ArriveAsync(int expected)
        {
            if (Interlocked.Increment(ref arrived) == expected)
                open.SetResult();
            return open.Task;
        }
    }
}
