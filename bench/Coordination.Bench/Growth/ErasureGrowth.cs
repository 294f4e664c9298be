using System.Diagnostics;
using Coordination.Operations;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Bench.Growth;

/// <summary>Erases 1,000 and 10,000 runs by label, while a client submits a run ten times a second.</summary>
internal static class ErasureGrowth
{
    private const int WarmUp = 100;

    public static async Task RunAsync()
    {
        await using var rabbit = await TestServers.StartDedicatedRabbitAsync(CancellationToken.None, hostNetwork: true);
        await using var postgres = await TestServers.StartDedicatedPostgresAsync(CancellationToken.None, durable: true, hostNetwork: true);
        var database = await postgres.NewDatabaseAsync();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddCoordination(c => c.UseRabbitMq(rabbit.Amqp.AbsoluteUri).UsePostgres(database).AddRuns());
        builder.Services.AddRunClient().AddErasureClient().AddAgent<EffectUser>(EffectUser.Type, agent => agent.Concurrency = 128);
        using var host = builder.Build();
        await host.Services.GetRequiredService<SchemaMigrator>().MigrateAsync();
        await host.StartAsync();
        var (runs, erasure) = (host.Services.GetRequiredService<RunClient>(), host.Services.GetRequiredService<ErasureClient>());

        var table = new MarkdownTable("erased runs>", "seconds>", "ms per run>", "other runs>", "their median ms>", "their maximum ms>");
        foreach (var size in new[] { WarmUp, 1_000, 10_000 })
        {
            await Parallel.ForAsync(
                0,
                size,
                new ParallelOptions { MaxDegreeOfParallelism = 128 },
                async (_, _) => await RunAsync(runs, $"c{size}")
            );
            var clock = Stopwatch.StartNew();
            var erasing = erasure.EraseLabelAsync("customer", $"c{size}");
            List<double> others = [];
            do
            {
                others.Add(await RunAsync(runs, "other"));
                await ((Task)erasing).WaitAsync(TimeSpan.FromMilliseconds(100)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            } while (!erasing.IsCompleted);
            var (result, seconds) = (await erasing, clock.Elapsed.TotalSeconds);
            if (result.Runs != size)
                throw new InvalidOperationException($"Only {result.Runs} of {size} runs were erased.");
            await Console.Error.WriteLineAsync($"{size} runs: {seconds:N1} s");
            others.Sort();
            if (size != WarmUp)
                table.Add(
                    $"{size:N0}",
                    $"{seconds:N1}",
                    $"{1e3 * seconds / size:N1}",
                    $"{others.Count:N0}",
                    $"{others[others.Count / 2]:N0}",
                    $"{others[^1]:N0}"
                );
        }
        Console.WriteLine(table);
        await host.StopAsync();
    }

    /// <summary>Completes a run with two effects, and returns its duration in milliseconds.</summary>
    private static async Task<double> RunAsync(RunClient runs, string customer)
    {
        var clock = Stopwatch.StartNew();
        var id = await runs.SubmitAsync(
            MeasuredRuns.OneStep(EffectUser.Type, 2),
            new SubmitOptions { Labels = [new("customer", customer)] }
        );
        var end = await runs.WaitAsync(id, MeasuredRuns.MaxWait);
        return end.Status == "completed"
            ? clock.Elapsed.TotalMilliseconds
            : throw new InvalidOperationException($"A run is {end.Status}: {end.Reason}.");
    }
}
