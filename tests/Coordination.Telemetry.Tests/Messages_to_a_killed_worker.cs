using System.Text.Json;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Telemetry.Tests;

/// <summary>Two steps compete for a run's messages in worker processes, of which two are killed.</summary>
[Trait("needs", "servers"), Trait("kind", "counterexample"), Trait("req", "WAL-04")]
[Trait("tier", "wide")]
public sealed class Messages_to_a_killed_worker
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(90);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Are_each_read_once_whether_they_were_sent_before_during_or_after_the_kill()
    {
        var broker = $"{await (await TestServers.Rabbit(Token)).NewVirtualHostAsync(Token)}";
        var database = await (await TestServers.Postgres(Token)).NewInstallationAsync(Token);
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddCoordination(backbone => backbone.UseRabbitMq(broker).UsePostgres(database).AddRuns());
        builder.Services.AddWorkersSchema();
        builder.Services.AddRunClient();
        using var host = builder.Build();
        await host.Services.GetRequiredService<SchemaMigrator>().MigrateAsync(cancellationToken: Token);
        await host.StartAsync(Token);
        var (runs, sent) = (host.Services.GetRequiredService<RunClient>(), 0);
        using var first = Start(hangAt: 5);
        await Eventually.Until(async () => (await runs.GetAgentTypesAsync(Token)).Contains("listener"), MaxWait, "the worker", Token);
        var run = await runs.SubmitAsync(
            Plan.Named("numbers").Step("a", "listener", new { }).Step("b", "listener", new { }),
            cancellationToken: Token
        );

        await SendAsync(20);
        await KillAsync(first, "got 5.");
        using var second = Start(hangAt: 70);
        await SendAsync(40);
        await KillAsync(second, "got 70.");
        using var third = Start(hangAt: -1);
        await SendAsync(20);
        await runs.SendAsync(run, "number", -1, cancellationToken: Token);
        await runs.SendAsync(run, "number", -1, cancellationToken: Token);

        var end = await runs.WaitAsync(run, MaxWait, Token);
        end.Status.ShouldBe("completed", end.Detail);
        var steps = end.Outputs.Values.Select(output => output.Deserialize<int[]>()!).ToList();
        steps.SelectMany(numbers => numbers).Order().ShouldBe(Enumerable.Range(0, sent));
        steps.ShouldAllBe(numbers => numbers.SequenceEqual(numbers.Order()));
        var received = new Statement("SELECT detail FROM coordination.effect_journal WHERE tool = 'message:number'");
        var records = await host.Services.GetRequiredService<IUnitOfWorkFactory>().QueryAsync(received, row => row.GetString(0), Token);
        (records.Count, records.Distinct(StringComparer.Ordinal).Count()).ShouldBe((sent + 2, sent + 2));
        await host.StopAsync(Token);

        ExportingProcess Start(int hangAt) =>
            new("Coordination.Telemetry.Worker.dll", [broker, database], collector: "", ("HANG_AT", $"{hangAt}"));

        async Task SendAsync(int count)
        {
            for (var last = sent + count; sent < last; sent++)
            {
                // A sender that is unsure repeats its message.
                await runs.SendAsync(run, "number", sent, $"{sent}", Token);
                await runs.SendAsync(run, "number", sent, $"{sent}", Token);
            }
        }

        // One step hangs with a message that it has received, while the other takes more.
        async Task KillAsync(ExportingProcess worker, string line)
        {
            await Eventually.Until(() => worker.HasPrinted(line), MaxWait, line, Token);
            await SendAsync(5);
            await Task.WhenAll(SendAsync(15), Task.Run(worker.Kill, Token));
        }
    }
}
