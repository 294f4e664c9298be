using System.Net;
using Coordination.Host.CommandLine;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.Host.Tests;

/// <summary>A host, a monitor, a collector of telemetry and a worker, each of which may be stopped: all but the servers.</summary>
[Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class When_parts_are_down : IAsyncLifetime
{
    private const string Plan = """{ "name": "echoes", "steps": [{ "id": "one", "agentType": "echo", "input": { "text": "hello" } }] }""";
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(60);
    private readonly string hostUrl = Url();
    private readonly string monitorUrl = Url();
    private readonly string collectorUrl = Url();
    private string broker = "";
    private string database = "";
    private Serving host = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        database = await (await TestServers.Postgres(Cancel)).NewInstallationAsync(Cancel);
        broker = (await (await TestServers.Rabbit(Cancel)).NewVirtualHostAsync(Cancel)).ToString();
        host = await Serving.StartAsync(
            $"{hostUrl}/health/ready",
            new()
            {
                ["OTEL_EXPORTER_OTLP_ENDPOINT"] = collectorUrl,
                ["OTEL_EXPORTER_OTLP_PROTOCOL"] = "http/protobuf",
                ["OTEL_BSP_SCHEDULE_DELAY"] = "100",
                ["OTEL_METRIC_EXPORT_INTERVAL"] = "100",
            },
            ["host", "--migrate", "--urls", hostUrl, "--broker", broker, "--database", database]
        );
    }

    public ValueTask DisposeAsync() => host.DisposeAsync();

    [Fact, Trait("req", "OPS-04")]
    public async Task Runs_go_on_without_monitor_and_collector()
    {
        await using var worker = await WorkerAsync();
        await using (await MonitorAsync())
        await using (var collector = await Collector.StartAsync(collectorUrl))
        {
            (await RunAsync()).ShouldBe("completed");
            await Eventually.Until(() => collector.Heard("/v1/traces") && collector.Heard("/v1/metrics"), Soon, "telemetry", Cancel);
        }

        (await StatusAsync(monitorUrl)).ShouldBeNull();
        (await StatusAsync(collectorUrl)).ShouldBeNull();
        (await RunAsync()).ShouldBe("completed");
        (await RunAsync()).ShouldBe("completed");
        (await StatusAsync($"{hostUrl}/health/ready")).ShouldBe(HttpStatusCode.OK);
    }

    [Fact, Trait("req", "OPS-04")]
    public async Task The_monitor_answers_without_workers_and_their_runs_wait_for_them()
    {
        await using (await WorkerAsync())
        {
            (await RunAsync()).ShouldBe("completed");
        }

        await using var monitor = await MonitorAsync();
        var run = (await SubmitAsync()).Json.GetProperty("runId").GetString()!;
        foreach (var page in new[] { "overview", "runs", $"runs/{run}", "agents", "flow" })
        {
            (await StatusAsync($"{monitorUrl}/coordination/api/v1/{page}")).ShouldBe(HttpStatusCode.OK, page);
        }

        (await ShowAsync(run)).ShouldBe("running");
        await using var back = await WorkerAsync();
        await Eventually.Until(async () => await ShowAsync(run) == "completed", Soon, "the run that waited", Cancel);
    }

    private Task<Typed> SubmitAsync(params string[] more) =>
        Typed.RunAsync([], ["submit", "-", "--json", "--database", database, .. more], Plan, cancellationToken: Cancel);

    /// <summary>Submits a run and waits for its end.</summary>
    private async Task<string?> RunAsync()
    {
        var ended = await SubmitAsync("--wait", "--timeout", "60");
        return ended.Json.GetProperty("status").GetString();
    }

    private async Task<string?> ShowAsync(string run) =>
        (await Typed.RunAsync("runs", "show", run, "--json", "--database", database))
            .Json.GetProperty("run")
            .GetProperty("status")
            .GetString();

    private Task<Serving> MonitorAsync() =>
        Serving.StartAsync(
            $"{monitorUrl}/health/ready",
            new() { ["DOTNET_ENVIRONMENT"] = "Development" },
            ["monitor", "--urls", monitorUrl, "--database", database]
        );

    private async Task<Worker> WorkerAsync()
    {
        var worker = await Worker.StartAsync(broker, database);
        await Eventually.Until(
            async () => (await Typed.RunAsync("agents", "list", "--database", database)).Out.Contains("echo", StringComparison.Ordinal),
            Soon,
            "the worker to be known",
            Cancel
        );
        return worker;
    }

    private static string Url() => $"http://127.0.0.1:{FreePort.Next()}";

    private static async Task<HttpStatusCode?> StatusAsync(string url)
    {
        using var client = new HttpClient();
        try
        {
            return (await client.GetAsync(new Uri(url), Cancel)).StatusCode;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    /// <summary>A command that serves until it is stopped.</summary>
    private sealed class Serving(Task<Typed> command, CancellationTokenSource stop) : IAsyncDisposable
    {
        public static async Task<Serving> StartAsync(string ready, Dictionary<string, string?> environment, string[] arguments)
        {
            var stop = new CancellationTokenSource();
            var command = Task.Run(() => Typed.RunAsync(environment, arguments, cancellationToken: stop.Token), Cancel);
            var serving = new Serving(command, stop);
            await Eventually.Until(
                async () => command.IsCompleted || await StatusAsync(ready) == HttpStatusCode.OK,
                Soon,
                $"{arguments[0]} to be ready",
                Cancel
            );
            command.IsCompleted.ShouldBeFalse(command.IsCompleted ? (await command).All : "");
            return serving;
        }

        public async ValueTask DisposeAsync()
        {
            await stop.CancelAsync();
            (await command).ExitCode.ShouldBe(ExitCode.Ok);
            stop.Dispose();
        }
    }

    /// <summary>Takes what OpenTelemetry sends and remembers the paths.</summary>
    private sealed class Collector(WebApplication app, HashSet<string> paths) : IAsyncDisposable
    {
        public static async Task<Collector> StartAsync(string url)
        {
            var paths = new HashSet<string>(StringComparer.Ordinal);
            var builder = WebApplication.CreateSlimBuilder();
            builder.Logging.ClearProviders();
            var app = builder.Build();
            app.Urls.Add(url);
            app.Run(context =>
            {
                lock (paths)
                {
                    paths.Add(context.Request.Path);
                }

                return Task.CompletedTask;
            });
            await app.StartAsync(Cancel);
            return new Collector(app, paths);
        }

        public bool Heard(string path)
        {
            lock (paths)
            {
                return paths.Contains(path);
            }
        }

        public ValueTask DisposeAsync() => app.DisposeAsync();
    }

    /// <summary>A process of agents.</summary>
    private sealed class Worker(IHost process) : IAsyncDisposable
    {
        public static async Task<Worker> StartAsync(string broker, string database)
        {
            var builder = Microsoft.Extensions.Hosting.Host.CreateApplicationBuilder();
            builder.Logging.ClearProviders();
            builder.Services.AddCoordination(backbone => backbone.UseRabbitMq(broker).UsePostgres(database));
            builder.Services.AddAgent<Echo>("echo");
            var process = builder.Build();
            await process.StartAsync(Cancel);
            return new Worker(process);
        }

        public async ValueTask DisposeAsync()
        {
            await process.StopAsync(CancellationToken.None);
            process.Dispose();
        }
    }

    public sealed record Words(string Text);

    private sealed class Echo : IAgent<Words, Words>
    {
        public Task<Words> ExecuteAsync(Words input, AgentContext context, CancellationToken cancellationToken) => Task.FromResult(input);
    }
}
