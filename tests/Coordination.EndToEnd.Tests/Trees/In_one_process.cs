using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.EndToEnd.Tests.Trees;

/// <summary>Host and agents are one process, whose messages do not travel: called runs, their undoing and stops mean the same there.</summary>
[Trait("tier", "ci")]
[Trait("tier", "wide")]
public sealed class In_one_process : IAsyncDisposable
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(60);
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("trees-");

    public sealed record Job(int Levels);

    public sealed record Sum(int Leaves);

    private sealed class Counter : IAgent<Job, Sum>
    {
        private static readonly EffectTool Count = new("count", EffectClass.Idempotent);

        public async Task<Sum> ExecuteAsync(Job job, AgentContext context, CancellationToken cancellationToken)
        {
            if (job.Levels == 0)
                return await context.Effect(Count, job, (_, _) => Task.FromResult(new Sum(1)));
            var below = await Task.WhenAll(
                context.CallAsync("left", Plans(job.Levels - 1), cancellationToken),
                context.CallAsync("right", Plans(job.Levels - 1), cancellationToken)
            );
            return new Sum(below.Sum(run => run.Outputs["one"].GetProperty("leaves").GetInt32()));
        }
    }

    private static RunPlan Plans(int levels) => Plan.Named("count").Step("one", "counter", new Job(levels)).Build();

    [Fact]
    public Task Steps_call_runs_and_are_stopped_in_a_file() =>
        WorksAsync(builder => builder.UseInMemory().UseSqlite(Path.Combine(folder.FullName, "test.db")));

    [Fact, Trait("needs", "servers")]
    public async Task Steps_call_runs_and_are_stopped_on_servers()
    {
        var ct = TestContext.Current.CancellationToken;
        var broker = await (await TestServers.Rabbit(ct)).NewVirtualHostAsync(ct);
        var database = await (await TestServers.Postgres(ct)).NewInstallationAsync(ct);
        await WorksAsync(builder => builder.UseRabbitMq(broker.ToString()).UsePostgres(database));
    }

    private static async Task WorksAsync(Action<CoordinationBuilder> choose)
    {
        var ct = TestContext.Current.CancellationToken;
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddCoordination(backbone =>
        {
            choose(backbone);
            backbone.AddRuns();
        });
        builder.Services.AddAgent<Counter>("counter", agent => agent.Concurrency = 1);
        var shelf = new Keeper.Shelf();
        Keeper.Add(builder.Services, shelf);
        using var host = builder.Build();
        await host.Services.MigrateFromTemplateAsync(ct);
        await host.StartAsync(ct);
        var (runs, stops) = (host.Services.GetRequiredService<RunClient>(), host.Services.GetRequiredService<StopClient>());

        var top = await runs.SubmitAsync(Plans(2), cancellationToken: ct);
        var end = await runs.WaitAsync(top, Soon, ct);
        (end.Status, end.Outputs["one"].GetProperty("leaves").GetInt32()).ShouldBe(("completed", 4), end.Detail);

        var deep = await runs.SubmitAsync(Plans(4) with { Calls = new CallLimits { Depth = 4 } }, cancellationToken: ct);
        end = await runs.WaitAsync(deep, Soon, ct);
        (end.Status, end.Outputs["one"].GetProperty("leaves").GetInt32()).ShouldBe(("completed", 16), "Its plan allows a fourth level.");

        var order = await runs.SubmitAsync(Keeper.Order(pivots: false), cancellationToken: ct);
        (await runs.WaitAsync(order, Soon, ct)).Status.ShouldBe("failed");
        shelf.Undone.ShouldBe(["call", "level 2", "level 1", "first"]);

        var stop = await stops.StopAsync(StopTarget.Agent("counter"), "ann", cancellationToken: ct);
        var held = await runs.SubmitAsync(Plans(0), cancellationToken: ct);
        await Should.ThrowAsync<TimeoutException>(runs.WaitAsync(held, TimeSpan.FromSeconds(2), ct));
        await stops.ResumeAsync(stop.Stop.Id, "ann", ct);
        // The run service of a busy process hears of the end before its workers do.
        var (known, going) = (host.Services.GetRequiredService<KnownStops>(), runs.WaitAsync(held, Soon, ct));
        while (await Task.WhenAny(going, Task.Delay(20, ct)) != going)
            await known.GetAsync(ct);
        (await going).Status.ShouldBe("completed");
        await host.StopAsync(ct);
    }

    public ValueTask DisposeAsync()
    {
        Microsoft.Data.Sqlite.SqliteConnection.ClearAllPools();
        folder.Delete(recursive: true);
        return ValueTask.CompletedTask;
    }
}
