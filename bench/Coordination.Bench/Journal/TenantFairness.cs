using System.Diagnostics;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Bench.Journal;

/// <summary>Measures a quiet customer's latency beside another's backlog, as a ratio to its latency in the same installation while that is idle.</summary>
internal static class TenantFairness
{
    private const int Backlog = 1_000;
    private const int IdleRuns = 5;
    private const int QuietRuns = 20;
    private const int Permits = 4;
    private const int Slots = 64;
    private const int CallMilliseconds = 1_000;

    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(3);

    private static readonly Case[] Cases =
    [
        new("permits", "a backend's 4 permits", Slots, backend => backend.MaxConcurrency = Permits),
        new("rate", "a backend's 240 calls a minute", Slots, backend => backend.CallsPerMinute = 60 * Permits),
        new("slots", "an agent type's 4 slots", Permits, _ => { }),
        new("priority", "4 permits, with high priority", Slots, backend => backend.MaxConcurrency = Permits, RunPriority.High),
    ];

    public static async Task RunAsync()
    {
        var output = Console.Out;
        Console.SetOut(Console.Error);
        await using var rabbit = await TestServers.StartDedicatedRabbitAsync(CancellationToken.None, hostNetwork: true);
        await using var postgres = await TestServers.StartDedicatedPostgresAsync(CancellationToken.None, durable: true, hostNetwork: true);
        var database = await postgres.NewDatabaseAsync();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddCoordination(backbone => backbone.UseRabbitMq(rabbit.Amqp.ToString()).UsePostgres(database).AddRuns());
        foreach (var one in Cases)
        {
            builder.Services.AddBackend(one.Name, one.Limit).AddAgent<Caller>(one.Name, agent => agent.Concurrency = one.Slots);
        }

        using var host = builder.Build();
        await host.Services.GetRequiredService<SchemaMigrator>().MigrateAsync();
        await host.StartAsync();
        var runs = host.Services.GetRequiredService<RunClient>();

        // The cases spend their time waiting, so they run side by side.
        await Task.WhenAll(Cases.Select(one => TimeQuietRunsAsync(runs, one, 1)));
        var idle = await Task.WhenAll(Cases.Select(one => TimeQuietRunsAsync(runs, one, IdleRuns)));
        var lastRuns = await Task.WhenAll(Cases.Select(one => SubmitBacklogAsync(runs, one)));
        var beside = await Task.WhenAll(Cases.Select(one => TimeQuietRunsAsync(runs, one, QuietRuns)));

        var table = new MarkdownTable("the backlog saturates", "idle p50 s>", "beside it p50 s>", "ratio>", "slowest s>");
        foreach (var (index, one) in Cases.Index())
        {
            if (await runs.GetAsync(lastRuns[index]) is not { IsTerminal: false })
            {
                throw new InvalidOperationException($"The backlog of the case '{one.Name}' has not outlasted the measurement.");
            }

            var (alone, busy) = (idle[index][IdleRuns / 2], beside[index][QuietRuns / 2]);
            table.Add(one.Saturated, $"{alone:0.00}", $"{busy:0.00}", $"{busy / alone:0.00}", $"{beside[index][^1]:0.00}");
        }

        await output.WriteAsync(table.ToString());
        await host.StopAsync();
    }

    /// <summary>Returns the last run once a host has accepted it. The latencies are random, because equal ones would free all permits at once.</summary>
    private static async Task<Guid> SubmitBacklogAsync(RunClient runs, Case one)
    {
        var last = Guid.Empty;
        for (var number = 0; number < Backlog; number++)
        {
            var plan = one.PlanOf(Random.Shared.Next(CallMilliseconds / 5, CallMilliseconds * 9 / 5));
            last = await runs.SubmitAsync(plan, new SubmitOptions { FairnessKey = "busy", Priority = one.BacklogPriority });
        }

        await Eventually.Until(async () => await runs.GetAsync(last) is not null, MaxWait, "the backlog to be accepted");
        return last;
    }

    /// <summary>Submits runs one after another. Returns their seconds from submission to result, in ascending order.</summary>
    private static async Task<List<double>> TimeQuietRunsAsync(RunClient runs, Case one, int count)
    {
        List<double> seconds = [];
        while (seconds.Count < count)
        {
            // Without a pause, each run would arrive just after its predecessor has freed a permit.
            await Task.Delay(Random.Shared.Next(CallMilliseconds));
            var started = Stopwatch.GetTimestamp();
            var id = await runs.SubmitAsync(one.PlanOf(CallMilliseconds), new SubmitOptions { FairnessKey = "quiet" });
            if (await runs.WaitAsync(id, MaxWait) is { Status: not "completed" } failed)
            {
                throw new InvalidOperationException($"A run of the case '{one.Name}' is {failed.Status}: {failed.Reason}.");
            }

            seconds.Add(Stopwatch.GetElapsedTime(started).TotalSeconds);
        }

        return [.. seconds.Order()];
    }

    /// <summary>An agent type with a backend of the same name.</summary>
    private sealed record Case(string Name, string Saturated, int Slots, Action<BackendOptions> Limit, RunPriority? BacklogPriority = null)
    {
        public PlanBuilder PlanOf(int milliseconds) => Plan.Named("bench").Step("work", Name, new Pause(milliseconds));
    }

    internal sealed record Pause(int Milliseconds);

    internal sealed class Caller : IAgent<Pause, Pause>
    {
        public Task<Pause> ExecuteAsync(Pause input, AgentContext context, CancellationToken cancellationToken) =>
            context.Read(
                new EffectTool("pause", EffectClass.Pure) { Backend = context.AgentType },
                input,
                async token =>
                {
                    await Task.Delay(input.Milliseconds, token);
                    return input;
                }
            );
    }
}
