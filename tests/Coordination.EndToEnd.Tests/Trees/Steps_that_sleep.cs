using System.Collections.Concurrent;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.EndToEnd.Tests.Trees;

/// <summary>A sleep is durable and holds no slot, and every wait shows its reason.</summary>
[Trait("tier", "ci")]
[Trait("tier", "wide")]
public sealed class Steps_that_sleep : IDisposable
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(60);
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("sleep-");
    private readonly ConcurrentQueue<string> effects = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public sealed record Job(string Does, double Seconds = 0);

    private sealed class Sleeper(ConcurrentQueue<string> effects) : IAgent<Job, Job>
    {
        public async Task<Job> ExecuteAsync(Job job, AgentContext context, CancellationToken cancellationToken)
        {
            var time = TimeSpan.FromSeconds(job.Seconds);
            switch (job.Does)
            {
                case "sleep":
                    await NoteAsync("before");
                    await context.SleepAsync(time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    await NoteAsync("after");
                    return job;
                case "race":
                    var child = context.CallAsync<Job>("child", "sleeper", new Job("ask"), cancellationToken);
                    // The child run suspends the first execution before the sleep has begun.
                    await Task.Delay(300, cancellationToken);
                    return new Job(await Task.WhenAny(child, context.SleepAsync(time, cancellationToken)) == child ? "child" : "timeout");
                case "limit" or "beat":
                    var winner = "child";
                    try
                    {
                        var work = job.Does == "limit" ? new Job("ask") : new Job("child's work");
                        await context.WithTimeoutAsync(
                            "child",
                            time,
                            token => context.CallAsync<Job>("child", "sleeper", work, token),
                            cancellationToken
                        );
                    }
                    catch (TimeoutException)
                    {
                        winner = "timeout";
                    }
                    // The loser must not suspend the step during this work, and the replay after the next sleep must agree.
                    await Task.Delay(400, cancellationToken);
                    await NoteAsync(winner);
                    await context.SleepAsync(TimeSpan.FromSeconds(1.5), cancellationToken);
                    return new Job(winner);
                case "ask":
                    return new Job(context.AskPerson<string>("what", "What now?"));
                default:
                    await NoteAsync(job.Does);
                    return job;
            }

            Task NoteAsync(string what) =>
                context.Effect(
                    what,
                    EffectClass.Irreversible,
                    job,
                    (_, _) => Task.Run(() => effects.Enqueue($"{what} {job.Seconds}"), cancellationToken)
                );
        }
    }

    [Fact]
    public Task Resume_after_a_restart_and_show_their_waits_in_a_file() =>
        WorksAsync(builder => builder.UseInMemory().UseSqlite(Path.Combine(folder.FullName, "test.db")));

    [Fact, Trait("needs", "servers")]
    public async Task Resume_after_a_restart_and_show_their_waits_on_servers()
    {
        var broker = await (await TestServers.Rabbit(Token)).NewVirtualHostAsync(Token);
        var database = await (await TestServers.Postgres(Token)).NewInstallationAsync(Token);
        await WorksAsync(builder => builder.UseRabbitMq(broker.ToString()).UsePostgres(database));
    }

    private async Task WorksAsync(Action<CoordinationBuilder> choose)
    {
        Guid brief,
            asleep,
            race;
        using (var first = await StartAsync(choose))
        {
            var runs = first.Services.GetRequiredService<RunClient>();
            (brief, asleep) = (await SubmitAsync(runs, new Job("sleep", 5)), await SubmitAsync(runs, new Job("sleep", 3_600)));
            await ShowsAsync(first, asleep, "reason = 'sleep' AND waits_for LIKE 'the end of its sleep at 2%' AND ends_at > since");
            await Eventually.Until(() => effects.Count == 2, Soon, "both steps to begin in the only slot", Token);
            await first.StopAsync(Token);
        }

        using var host = await StartAsync(choose);
        var (client, stops) = (host.Services.GetRequiredService<RunClient>(), host.Services.GetRequiredService<StopClient>());
        race = await SubmitAsync(client, new Job("race", 4));
        await ShowsAsync(host, race, "reason = 'child-runs' AND waits_for LIKE 'run _child_'");
        await ShowsAsync(host, await SubmitAsync(client, new Job("ask")), "reason = 'human-input'");
        await stops.StopAsync(StopTarget.Tool("pay"), "ana", "audit", cancellationToken: Token);
        await ShowsAsync(
            host,
            await SubmitAsync(client, new Job("pay")),
            "reason = 'paused' AND waits_for = 'the end of a stop by ana: audit'"
        );

        (await client.WaitAsync(brief, Soon, Token)).Status.ShouldBe("completed");
        (await client.WaitAsync(race, Soon, Token)).Outputs["one"].GetProperty("does").GetString().ShouldBe("timeout");
        (await CountAsync(host, "coord_v1_steps", brief, "attempt = 1 AND ended_at > started_at")).ShouldBe(1);
        (await CountAsync(host, "coord_v1_history", brief, "event = 'step-resumed'")).ShouldBeGreaterThan(0);
        var (limited, beaten) = (await SubmitAsync(client, new Job("limit", 2)), await SubmitAsync(client, new Job("beat", 3_600)));
        (await client.WaitAsync(limited, Soon, Token)).Outputs["one"].GetProperty("does").GetString().ShouldBe("timeout");
        (await client.WaitAsync(beaten, Soon, Token)).Outputs["one"].GetProperty("does").GetString().ShouldBe("child");
        await client.CancelAsync(asleep, "ana", cancellationToken: Token);
        (await client.WaitAsync(asleep, Soon, Token)).Status.ShouldBe("cancelled");
        (await CountAsync(host, "coord_v1_steps", asleep, "note IS NULL")).ShouldBe(1);
        effects.ShouldBe(["before 5", "before 3600", "after 5", "timeout 2", "child's work 0", "child 3600"], ignoreOrder: true);
        await host.StopAsync(Token);
    }

    private static Task<Guid> SubmitAsync(RunClient runs, Job job) =>
        runs.SubmitAsync(Plan.Named("sleep").Within(TimeSpan.FromHours(2)).Step("one", "sleeper", job).Build(), cancellationToken: Token);

    private static Task ShowsAsync(IHost host, Guid run, string condition) =>
        Eventually.Until(async () => await CountAsync(host, "coord_v1_waits", run, condition) == 1, Soon, condition, Token);

    private static async Task<long> CountAsync(IHost host, string view, Guid run, string condition)
    {
        var units = host.Services.GetRequiredService<IUnitOfWorkFactory>();
        var query = new Statement(
            $"SELECT count(*) FROM {units.Dialect.Table(view)} WHERE run_id = @run AND {condition}",
            ("run", run, ColumnKind.Uuid)
        );
        return (await units.QueryAsync(query, row => row.GetInt64(0), Token))[0];
    }

    private async Task<IHost> StartAsync(Action<CoordinationBuilder> choose)
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddCoordination(backbone =>
        {
            choose(backbone);
            backbone.AddRuns().AddConsensus();
        });
        builder.Services.AddSingleton(effects).AddAgent<Sleeper>("sleeper", agent => agent.Concurrency = 1);
        var host = builder.Build();
        await host.Services.MigrateFromTemplateAsync(Token);
        await host.StartAsync(Token);
        return host;
    }

    public void Dispose() => folder.Delete(recursive: true);
}
