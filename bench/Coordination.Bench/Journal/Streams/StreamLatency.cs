using System.Diagnostics;
using System.Globalization;
using System.Net.ServerSentEvents;
using System.Text.Json;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Bench.Journal;

/// <summary>Measures the time from a provider's part to a reader, which is this process. Every part must arrive once and in order.</summary>
internal static class StreamLatency
{
    public const int Streams = 100;
    private const double TargetMs = 300;
    private const int WarmUpSeconds = 4;
    private const int Seconds = 10;

    /// <returns>The exit code: 1 if a p95 misses the target.</returns>
    public static async Task<int> RunAsync()
    {
        var output = Console.Out;
        Console.SetOut(Console.Error);
        await using var rabbit = await TestServers.StartDedicatedRabbitAsync(CancellationToken.None, hostNetwork: true);
        await using var postgres = await TestServers.StartDedicatedPostgresAsync(CancellationToken.None, durable: true, hostNetwork: true);
        var database = await postgres.NewDatabaseAsync();
        await MigrateAsync(rabbit.Amqp, database);
        await using var provider = await StreamProcess.StartAsync("provider", rabbit.Amqp, database);
        await using var host = await StreamProcess.StartAsync("host", rabbit.Amqp, database);
        await using var worker = await StreamProcess.StartAsync("worker", rabbit.Amqp, database, provider.Url);
        await using var web = await StreamProcess.StartAsync("web", rabbit.Amqp, database);
        await using var services = new ServiceCollection().AddCoordinationClient(database).BuildServiceProvider();
        var runs = services.GetRequiredService<RunClient>();
        await Eventually.Until(async () => (await runs.GetAgentTypesAsync()).Count > 0, TimeSpan.FromMinutes(1), "the worker to register");
        using var model = PacedProvider.Client(provider.Url);
        using var http = new HttpClient { BaseAddress = new Uri(web.Url) };

        var table = new MarkdownTable("reader", "parts>", "p50 ms>", "p95 ms>", "p99 ms>", "max ms>");
        (string Name, Func<StreamRound, IAsyncEnumerable<string>> Read)[] readers =
        [
            ("the SDK alone", round => model.GetStreamingResponseAsync(JsonSerializer.Serialize(round)).Select(part => part.Text)),
            ("`WatchAsync`", WatchAsync),
            ("`MapRunFeed`, one more process", ListenAsync),
        ];
        var isMet = true;
        foreach (var (name, read) in readers)
        {
            await MeasureAsync(read, WarmUpSeconds);
            var sorted = await MeasureAsync(read, Seconds);
            string At(double share) => Percentile.Of(sorted, share).ToString("0.0", CultureInfo.InvariantCulture);
            table.Add(name, $"{sorted.Length:N0}", At(0.5), At(0.95), At(0.99), At(1));
            isMet &= Percentile.Of(sorted, 0.95) < TargetMs;
        }

        await output.WriteLineAsync(
            $"{table}\n{Streams} streams at once. The target, p95 under {TargetMs} ms, is {(isMet ? "met" : "missed")}."
        );
        return isMet ? 0 : 1;

        Task<Guid> SubmitAsync(StreamRound round) => runs.SubmitAsync(Plan.Named("stream").Step("write", "writer", round));

        async IAsyncEnumerable<string> WatchAsync(StreamRound round)
        {
            await foreach (var item in runs.WatchAsync(await SubmitAsync(round)))
            {
                if (item.Kind == FeedEventKind.Text)
                    yield return item.Text!;
            }
        }

        async IAsyncEnumerable<string> ListenAsync(StreamRound round)
        {
            await using var stream = await http.GetStreamAsync($"/runs/{await SubmitAsync(round)}/events");
            await foreach (
                var item in SseParser.Create(stream, (_, data) => JsonSerializer.Deserialize<JsonElement>(data)).EnumerateAsync()
            )
            {
                if (item.Data.GetProperty("kind").ValueEquals("text"))
                    yield return item.Data.GetProperty("text").GetString()!;
            }
        }
    }

    private static async Task MigrateAsync(Uri broker, string database)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddCoordination(c => c.UseRabbitMq(broker.ToString()).UsePostgres(database).AddRuns());
        using var host = builder.Build();
        await host.Services.GetRequiredService<SchemaMigrator>().MigrateAsync();
    }

    /// <returns>The delays of all parts in milliseconds, sorted.</returns>
    private static async Task<double[]> MeasureAsync(Func<StreamRound, IAsyncEnumerable<string>> read, int seconds)
    {
        var round = new StreamRound(Guid.NewGuid(), Streams, seconds * PacedProvider.PartsPerSecond);
        var streams = Enumerable.Range(0, Streams).Select(_ => Task.Run(() => DelaysAsync(read(round), round.Parts)));
        return [.. (await Task.WhenAll(streams).WaitAsync(TimeSpan.FromSeconds(seconds + 60))).SelectMany(delays => delays).Order()];
    }

    private static async Task<List<double>> DelaysAsync(IAsyncEnumerable<string> texts, int expected)
    {
        var (delays, rest, last) = (new List<double>(), "", 0L);
        await foreach (var text in texts)
        {
            var now = Stopwatch.GetTimestamp();
            var parts = (rest + text).Split(' ');
            rest = parts[^1];
            foreach (var sent in parts[..^1].Select(part => long.Parse(part, CultureInfo.InvariantCulture)))
            {
                last = sent > last ? sent : throw new InvalidOperationException("A part arrived twice or out of order.");
                delays.Add(Stopwatch.GetElapsedTime(sent, now).TotalMilliseconds);
            }
        }

        return delays.Count == expected ? delays : throw new InvalidOperationException($"{delays.Count} of {expected} parts arrived.");
    }
}
