using System.Diagnostics;
using System.Net;
using Coordination.Contracts;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Telemetry.Tests;

[Trait("needs", "servers")]
[Trait("tier", "wide")]
public sealed class A_scaler_that_scrapes_a_host : IDisposable
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(90);
    private static readonly AgentContract<Order, string> Contract = new("pay");

    private readonly HttpClient http = new();
    private readonly string metricsUrl = $"http://127.0.0.1:{FreePort.Next()}";
    private readonly TaskCompletionSource bank = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private string database = "";
    private string broker = "";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => http.Dispose();

    [Fact]
    public async Task Sees_which_definition_each_queued_or_running_step_needs()
    {
        database = await (await TestServers.Postgres(Cancel)).NewInstallationAsync(Cancel);
        broker = (await (await TestServers.Rabbit(Cancel)).NewVirtualHostAsync(Cancel)).ToString();
        var url = $"http://127.0.0.1:{FreePort.Next()}";
        using var host = new ExportingProcess(
            "coordination.dll",
            ["host", "--migrate", "--urls", url, "--broker", broker, "--database", database],
            collector: "",
            ("Coordination__MetricsUrl", metricsUrl),
            ("Coordination__Runs__AgentTypes__0", "pay")
        );
        await Eventually.Until(() => host.HasPrinted(url), MaxWait, "the host", Cancel);
        await using var client = new ServiceCollection().AddLogging().AddCoordinationClient(database).BuildServiceProvider();
        var runs = client.GetRequiredService<RunClient>();
        Task<Guid> SubmitAsync() => runs.SubmitAsync(Plan.Named("order").Step("pay", "pay", new Order(1)), cancellationToken: Cancel);

        var old = await SubmitAsync();
        await UntilBacklogAsync("""contract="",definition="",kind="step"} 1""");

        using (var first = await StartWorkerAsync("pay.v1", successor: null))
        {
            await UntilBacklogAsync("""contract="",definition="pay.v1",kind="step"} 1""");
            bank.SetResult();
            await UntilBacklogAsync();
            await first.StopAsync(Cancel);
        }

        // No worker has seen the woken step.
        await runs.SendAsync(old, "go", true, cancellationToken: Cancel);
        await UntilBacklogAsync("""contract="",definition="pay.v1",kind="step"} 1""");

        var young = await SubmitAsync();
        using var retiring = await StartWorkerAsync("pay.v1", successor: "pay.2");
        (await runs.WaitAsync(old, MaxWait, Cancel)).Output<string>("pay").ShouldBe("pay.v1");
        await UntilBacklogAsync("""contract="",definition="pay.2",kind="step"} 1""");

        using var successor = await StartWorkerAsync("pay.2", successor: null);
        await runs.SendAsync(young, "go", true, cancellationToken: Cancel);
        (await runs.WaitAsync(young, MaxWait, Cancel)).Output<string>("pay").ShouldBe("pay.2");

        await ShouldSatisfyPromtoolAsync();
        (await http.GetAsync(new Uri($"{url}/metrics"), Cancel)).StatusCode.ShouldBe(HttpStatusCode.NotFound);
        await Task.WhenAll(retiring.StopAsync(Cancel), successor.StopAsync(Cancel));
    }

    private Task<string> ScrapeAsync() => http.GetStringAsync(new Uri($"{metricsUrl}/metrics"), Cancel);

    private Task UntilBacklogAsync(params string[] expected)
    {
        const string Series = "coordination_steps_backlog{agent_type=\"pay\",";
        return Eventually.Until(
            async () =>
                (await ScrapeAsync())
                    .Split('\n')
                    .Where(line => line.StartsWith(Series, StringComparison.Ordinal) && !line.EndsWith(" 0", StringComparison.Ordinal))
                    .SequenceEqual(expected.Select(rest => Series + rest)),
            MaxWait,
            $"the backlog [{string.Join(", ", expected)}]",
            Cancel
        );
    }

    private async Task ShouldSatisfyPromtoolAsync()
    {
        var metrics = await ScrapeAsync();
        metrics.ShouldContain("\ncoordination_runs_started_total 2\n");
        metrics.ShouldContain("\ncoordination_runs_duration_seconds_bucket{status=\"completed\",le=\"+Inf\"} ");
        using var promtool = Process.Start(
            new ProcessStartInfo("promtool", ["check", "metrics"])
            {
                UseShellExecute = false,
                RedirectStandardInput = true,
                RedirectStandardError = true,
            }
        )!;
        await promtool.StandardInput.WriteAsync(metrics);
        promtool.StandardInput.Close();
        var complaints = await promtool.StandardError.ReadToEndAsync(Cancel);

        // That metric was released with its unit.
        complaints
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .ShouldAllBe(line => line.StartsWith("coordination_outbox_lag_milliseconds use base unit", StringComparison.Ordinal));
    }

    private async Task<IHost> StartWorkerAsync(string definition, string? successor)
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection(
            new Dictionary<string, string?>(StringComparer.Ordinal)
            {
                ["Coordination:Role"] = "Worker",
                ["Coordination:Database"] = database,
                ["Coordination:Broker"] = broker,
                ["Coordination:Deployment:Type"] = "pay",
                ["Coordination:Deployment:Contract"] = "pay.v1",
                ["Coordination:Deployment:Definition"] = definition,
                ["Coordination:Deployment:Successor"] = successor,
            }
        );
        builder.AddCoordination(defaults: TestDefaults.Newest).AddAgent<Payer>(Contract, agent => agent.Definition = definition);
        builder.Services.AddSingleton(new Build(definition, bank.Task));
        var worker = builder.Build();
        await worker.StartAsync(Cancel);
        return worker;
    }

    private sealed record Order(int Number);

    private sealed record Build(string Definition, Task Bank);

    private sealed class Payer(Build build) : IAgent<Order, string>
    {
        public async Task<string> ExecuteAsync(Order input, AgentContext context, CancellationToken cancellationToken)
        {
            await context.Effect(
                "pay",
                EffectClass.Keyed,
                input,
                async (_, token) =>
                {
                    await build.Bank.WaitAsync(token);
                    return true;
                }
            );
            await context.ReceiveAsync<bool>("go", TimeSpan.FromHours(1), cancellationToken);
            return build.Definition;
        }
    }
}
