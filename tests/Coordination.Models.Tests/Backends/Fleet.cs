using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Models.Tests.Backends;

/// <summary>What the tests of backends do with an embedded worker.</summary>
internal static class Fleet
{
    /// <summary>Starts a worker with the default outage allowance and the backends "main" and "spare".</summary>
    public static async Task<Embedded> StartAsync(
        Action<BackendOptions>? main = null,
        Action<WorkerOptions>? workers = null,
        bool onServers = false,
        string defaults = TestDefaults.Newest
    )
    {
        var broker = onServers ? await (await TestServers.Rabbit(CancellationToken.None)).NewVirtualHostAsync() : null;
        var database = onServers ? await (await TestServers.Postgres(CancellationToken.None)).NewInstallationAsync() : null;
        return await Embedded.StartAsync(
            services =>
                services
                    .AddBackend("main", main)
                    .AddBackend("spare")
                    .ConfigureWorkers(options => options.OutageAllowance = TimeSpan.FromMinutes(1))
                    .ConfigureWorkers(workers ?? (_ => { })),
            agent => agent.Concurrency = 40,
            onServers ? c => c.UseRabbitMq(broker!.ToString()).UsePostgres(database!) : null,
            defaults
        );
    }

    public static Task<Guid> AskAsync(this Embedded worker, IChatClient model) =>
        worker.SubmitAsync(async context => (await context.Ask(model, Shop.Prompt)).Text);

    public static async Task<string> AnswerOfAsync(this Embedded worker, IChatClient model) =>
        await worker.OutputAsync(await worker.AskAsync(model));

    public static Task<string[]> ManyAsync(int count, Func<Task<string>> run) =>
        Task.WhenAll(Enumerable.Range(0, count).Select(_ => run()));

    public static Task<IReadOnlyList<BackendStatus>> BackendsAsync(this Embedded worker) =>
        worker.Get<BackendAdmin>().ListAsync(CancellationToken.None);

    public static Task UntilAsync(this Embedded worker, string backend, string state) =>
        Eventually.Until(
            async () => (await worker.BackendsAsync()).Any(one => one.Name == backend && one.State == state),
            Embedded.MaxWait,
            $"backend {backend} to be {state}"
        );

    public static async Task ChangeAsync(this Embedded worker, Func<BackendAdmin, IUnitOfWork, Task> change)
    {
        await using var work = worker.Units.Create(alone: true);
        await change(worker.Get<BackendAdmin>(), work);
        await work.CommitAsync(CancellationToken.None);
    }
}

/// <summary>Counts calls that overlap.</summary>
internal sealed class Overlap
{
    private readonly Lock gate = new();
    private int now;

    public int Most { get; private set; }

    /// <summary>Spends the time and returns true, or returns false at once if so many calls are in flight.</summary>
    public async Task<bool> TryAsync(int milliseconds, int limit = int.MaxValue)
    {
        lock (gate)
        {
            if (now >= limit)
            {
                return false;
            }

            Most = Math.Max(Most, ++now);
        }

        await Task.Delay(milliseconds);
        lock (gate)
        {
            now--;
        }

        return true;
    }
}
