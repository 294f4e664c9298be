using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using Coordination.Contracts;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Coordination.Telemetry.Tests;

public sealed class The_settings_of_a_deployed_worker
{
    private const string Deployed = "Deployment:Type=pay Deployment:Contract=pay.v1 Deployment:Definition=pay.2";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("Defaults=0.6", 3)]
    [InlineData("Defaults=0.5", 10)]
    public void Reach_its_options_under_the_new_defaults_unless_code_sets_them(string defaults, int maxCrashes)
    {
        var options = OptionsOf($"{defaults} Worker:MaxCrashes=3 Worker:LeaseTtl=00:00:05 {Deployed} Deployment:ContinuesFrom:0=pay.v1");

        (options.MaxCrashes, options.LeaseTtl).ShouldBe((maxCrashes, TimeSpan.FromMinutes(1)));
    }

    [Fact]
    public void Are_refused_if_one_is_mistyped() =>
        Should.Throw<InvalidOperationException>(() => OptionsOf("Defaults=0.6 Worker:MaxCrash=3")).Message.ShouldContain("MaxCrashes");

    [Theory]
    [InlineData(Deployed, "but the program has {type: pay, contract: pay.v1, definition: pay.2, continuesFrom: [pay.v1]}")]
    [InlineData("Deployment:Type=pay Deployment:Contract=pay.v1 Deployment:Definition=pay.v1", "expects the agent")]
    [InlineData($"{Deployed} Deployment:ContinuesFrom:0=pay.v1 Deployment:Successor=pay.2", "Successor is \"pay.2\"")]
    public void Stop_a_program_that_is_not_the_deployed_one(string settings, string message) =>
        Should.Throw<OptionsValidationException>(() => OptionsOf(settings)).Message.ShouldContain(message);

    [Fact]
    public async Task Serve_metrics_in_which_a_tag_stays_text()
    {
        var url = $"http://127.0.0.1:{FreePort.Next()}";
        using var program = WithTelemetry(url);
        await program.StartAsync(Cancel);
        using var meter = new Meter("Coordination");
        meter.CreateCounter<double>("test.cost", "{dollar}").Add(0.5, new KeyValuePair<string, object?>("model.name", "a\"} 1\n\\"));
        using var http = new HttpClient();

        var metrics = await http.GetStringAsync(new Uri($"{url}/metrics"), Cancel);

        metrics.ShouldContain("# TYPE test_cost_total counter\n" + """test_cost_total{model_name="a\"} 1\n\\"} 0.5""");
        (await http.GetAsync(new Uri($"{url}/other"), Cancel)).StatusCode.ShouldBe(HttpStatusCode.NotFound);
        await program.StopAsync(Cancel);
    }

    /// <summary>A listener that is closing still says that it listens, and never completes another wait for a request.</summary>
    [Fact(Timeout = 60_000)]
    public async Task Never_keep_a_program_that_serves_metrics_from_stopping()
    {
        var url = $"http://127.0.0.1:{FreePort.Next()}";
        for (var times = 0; times < 100; times++)
        {
            using var program = WithTelemetry(url);
            await program.StartAsync(Cancel);
            await program.StopAsync(TestContext.Current.CancellationToken);
        }
    }

    [Theory, InlineData("9464"), InlineData("https://0.0.0.0:9464"), InlineData("http://0.0.0.0:9464/metrics")]
    public void Name_a_wrong_address_for_metrics(string url) =>
        Should.Throw<OptionsValidationException>(() => WithTelemetry(url)).Message.ShouldContain("expected http://ADDRESS:PORT");

    [Fact]
    public async Task Name_a_port_for_metrics_that_is_taken()
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        using var program = WithTelemetry($"http://{other.LocalEndpoint}");

        (await Should.ThrowAsync<OptionsValidationException>(program.StartAsync(Cancel))).Message.ShouldContain("cannot listen");
    }

    private static HostApplicationBuilder Builder(string settings)
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddCommandLine([.. settings.Split(' ').Select(setting => $"Coordination:{setting}")]);
        return builder;
    }

    private static IHost WithTelemetry(string url)
    {
        var builder = Builder($"MetricsUrl={url}");
        builder.AddCoordinationTelemetry();
        return builder.Build();
    }

    private static WorkerOptions OptionsOf(string settings)
    {
        var builder = Builder(settings);
        builder.Services.ConfigureWorkers(workers => workers.LeaseTtl = TimeSpan.FromMinutes(1));
        builder
            .AddCoordination()
            .AddAgent<Payer>(
                new AgentContract<Order, Order>("pay"),
                agent =>
                {
                    agent.Definition = "pay.2";
                    agent.ContinuesFrom.Add("pay.v1");
                }
            );
        using var program = builder.Build();
        return program.Services.GetRequiredService<WorkerOptions>();
    }

    private sealed record Order(int Number);

    private sealed class Payer : IAgent<Order, Order>
    {
        public Task<Order> ExecuteAsync(Order input, AgentContext context, CancellationToken cancellationToken) => Task.FromResult(input);
    }
}
