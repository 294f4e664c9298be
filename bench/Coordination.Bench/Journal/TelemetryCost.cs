using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.Bench.Journal;

/// <summary>
/// Measures what telemetry costs in throughput, and what a collector that never answers costs in memory. Listeners are global to a process, so one
/// warm host executes all runs, and the exporters are started and stopped beside it.
/// </summary>
internal sealed class TelemetryCost(RunClient runs, LogSwitch logs, bool withLibraries)
{
    private const int Pairs = 24;
    private const int InFlight = 64;
    private const int RunsPerRound = 320;

    private static readonly PlanBuilder FiveSteps = Enumerable
        .Range(0, 5)
        .Aggregate(Plan.Named("bench"), (plan, n) => plan.Step($"s{n}", "model", new Calls(1, 0), after: n == 0 ? [] : [$"s{n - 1}"]));

    private long exportedBytes;

    public static async Task RunAsync(bool withLibraries)
    {
        var output = Console.Out;
        Console.SetOut(Console.Error);
        await using var rabbit = await TestServers.StartDedicatedRabbitAsync(CancellationToken.None, hostNetwork: true);
        await using var postgres = await TestServers.StartDedicatedPostgresAsync(CancellationToken.None, durable: true, hostNetwork: true);
        var database = await postgres.NewDatabaseAsync();
        using var logs = new LogSwitch();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(logs);
        builder.Services.AddCoordination(backbone =>
            backbone.UseRabbitMq(rabbit.Amqp.ToString()).UsePostgres(database).AddRuns(host => host.AgentTypes.Add("model"))
        );
        builder.Services.AddAgent<ModelAgent>("model", agent => agent.Concurrency = InFlight);
        using var host = builder.Build();
        await host.Services.GetRequiredService<SchemaMigrator>().MigrateAsync();
        await host.StartAsync();
        var bench = new TelemetryCost(host.Services.GetRequiredService<RunClient>(), logs, withLibraries);
        await output.WriteLineAsync(await bench.CompareAsync());
        await output.WriteLineAsync(await bench.WithDeadCollectorAsync());
        await host.StopAsync();
    }

    private async Task<string> CompareAsync()
    {
        await using var collector = await StartCollectorAsync();
        // Lets the JIT compiler finish before anything counts.
        await RoundAsync(collector.Urls.Single(), 6 * RunsPerRound);
        List<(double Rate, double CpuMs)> off = [],
            on = [];
        for (var round = 0; round < 2 * Pairs; round++)
        {
            // Off, on, on, off: a drift affects both alike.
            var isOn = round % 4 is 1 or 2;
            (isOn ? on : off).Add(await RoundAsync(isOn ? collector.Urls.Single() : null, RunsPerRound));
        }

        if (Interlocked.Read(ref exportedBytes) == 0)
            throw new InvalidOperationException("The collector received no traces, so the figures are void.");
        var table = new MarkdownTable("telemetry", "runs/s>", "CPU ms per run>");
        foreach (var (name, rounds) in new[] { ("off", off), ("on, 10 % sampled", on) })
            table.Add(
                name,
                Show(Percentile.Median([.. rounds.Select(one => one.Rate)]), "0"),
                Show(Percentile.Median([.. rounds.Select(one => one.CpuMs)]), "0.00")
            );
        List<double> costs = [.. on.Zip(off, (with, without) => 100 * (1 - with.Rate / without.Rate))];
        var mean = costs.Average();
        var error = Math.Sqrt(costs.Sum(cost => (cost - mean) * (cost - mean)) / (Pairs - 1) / Pairs);
        return $"{table}\nLoss of throughput in {Pairs} pairs of rounds: mean {Show(mean)} % (standard error {Show(error)}), median {Show(Percentile.Median(costs))} %.\n";
    }

    private async Task<string> WithDeadCollectorAsync()
    {
        // The operating system accepts the connections, and nothing ever reads them.
        using var dead = new TcpListener(IPAddress.Loopback, 0);
        dead.Start();
        using var exporters = await StartExportersAsync($"http://{dead.LocalEndpoint}", rate: "1");
        var table = new MarkdownTable("runs, all sampled, dead collector>", "runs/s>", "live heap MB>");
        for (var part = 1; part <= 4; part++)
        {
            var (rate, _) = await MeasureAsync(2 * RunsPerRound);
            table.Add($"{part * 2 * RunsPerRound}", Show(rate, "0"), Show(GC.GetTotalMemory(forceFullCollection: true) / 1e6));
        }

        dead.Stop();
        logs.Target = null;
        return table.ToString();
    }

    private async Task<(double Rate, double CpuMs)> RoundAsync(string? collector, int count)
    {
        using var exporters = collector is null ? null : await StartExportersAsync(collector, rate: "0.1");
        // Starting and stopping the exporters is not part of the cost, and neither is its garbage.
        await MeasureAsync(InFlight / 2);
        GC.Collect();
        var measured = await MeasureAsync(count);
        logs.Target = null;
        return measured;
    }

    private async Task<IHost> StartExportersAsync(string collector, string rate)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["OTEL_EXPORTER_OTLP_ENDPOINT"] = collector;
        builder.Configuration["OTEL_EXPORTER_OTLP_PROTOCOL"] = "http/protobuf";
        builder.Configuration["OTEL_TRACES_SAMPLER"] = "parentbased_traceidratio";
        builder.Configuration["OTEL_TRACES_SAMPLER_ARG"] = rate;
        // Rounds are short, and their exports must fall inside them.
        builder.Configuration["OTEL_BSP_SCHEDULE_DELAY"] = builder.Configuration["OTEL_BLRP_SCHEDULE_DELAY"] = "1000";
        builder.AddCoordinationTelemetry();
        if (withLibraries)
        {
            // What `coordination host` exports in addition.
            builder
                .Services.AddOpenTelemetry()
                .WithTracing(tracing => tracing.AddSource("MassTransit", "Npgsql"))
                .WithMetrics(metrics => metrics.AddMeter("MassTransit", "Npgsql"));
        }

        var exporters = builder.Build();
        await exporters.StartAsync();
        logs.Target = exporters.Services.GetRequiredService<ILoggerFactory>();
        return exporters;
    }

    private async Task<(double Rate, double CpuMs)> MeasureAsync(int count)
    {
        var (started, cpu) = (Stopwatch.GetTimestamp(), Environment.CpuUsage.TotalTime);
        await Parallel.ForAsync(
            0,
            count,
            new ParallelOptions { MaxDegreeOfParallelism = InFlight },
            async (_, token) =>
            {
                var run = await runs.WaitAsync(await runs.SubmitAsync(FiveSteps, cancellationToken: token), TimeSpan.FromMinutes(1), token);
                if (run.Status != "completed")
                    throw new InvalidOperationException($"A run ended as {run.Status}, so the figures are void.");
            }
        );
        return (count / Stopwatch.GetElapsedTime(started).TotalSeconds, (Environment.CpuUsage.TotalTime - cpu).TotalMilliseconds / count);
    }

    private async Task<WebApplication> StartCollectorAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        var app = builder.Build();
        app.Urls.Add("http://127.0.0.1:0");
        app.Run(async context =>
        {
            await context.Request.Body.CopyToAsync(Stream.Null, context.RequestAborted);
            if (context.Request.Path == "/v1/traces")
                Interlocked.Add(ref exportedBytes, context.Request.ContentLength ?? 1);
        });
        await app.StartAsync();
        return app;
    }

    private static string Show(double value, string format = "0.0") => value.ToString(format, CultureInfo.InvariantCulture);
}
