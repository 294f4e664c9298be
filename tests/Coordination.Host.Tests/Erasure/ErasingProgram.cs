using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Generic = Microsoft.Extensions.Hosting.Host;

namespace Coordination.Host.Tests.Erasure;

/// <summary>An application with an <see cref="ErasureClient"/> and no monitor. Its one agent does what its input says.</summary>
public abstract class ErasingProgram : IAsyncLifetime
{
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);
    private IHost host = null!;

    public string Database { get; private set; } = "";

    public string Folder { get; } = Directory.CreateTempSubdirectory("coordination-erasing-").FullName;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        var choose = await PrepareAsync();
        var builder = Generic.CreateEmptyApplicationBuilder(null);
        builder.ConfigureContainer(new DefaultServiceProviderFactory(new() { ValidateOnBuild = true }));
        builder.Services.AddCoordination(parts => choose(parts).AddRuns());
        builder.Services.AddErasureClient().AddAgent<Clerk>("clerk");
        host = builder.Build();
        await Get<IServiceProvider>().MigrateFromTemplateAsync(Cancel);
        await host.StartAsync(Cancel);
    }

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        await host.StopAsync();
        await ((IAsyncDisposable)host).DisposeAsync();
        Directory.Delete(Folder, recursive: true);
    }

    internal T Get<T>()
        where T : notnull => host.Services.GetRequiredService<T>();

    /// <summary>Submits a customer's run, and waits for its end or, for the job <c>ask</c>, for its question.</summary>
    public async Task<Guid> RunAsync(string customer, string job = "rest", string? tenant = null)
    {
        var runs = Get<RunClient>();
        var plan = Plan.Named("job").Step("one", "clerk", new Job(job, customer)).Records($"account/{customer}");
        var run = await runs.SubmitAsync(
            plan,
            new()
            {
                Labels = [new("customer", customer)],
                Requester = customer,
                Tenant = tenant,
            },
            Cancel
        );
        if (job == "ask")
            await Eventually.Until(async () => (await runs.GetQuestionsAsync(run, Cancel)).Count == 1, MaxWait, "the question", Cancel);
        else
            (await runs.WaitAsync(run, MaxWait, Cancel)).Status.ShouldBe(RunInfo.Completed);
        return run;
    }

    protected abstract Task<Func<CoordinationBuilder, CoordinationBuilder>> PrepareAsync();

    public sealed record Job(string What, string Customer);

    private sealed class Clerk(RunClient runs) : IAgent<Job, Job>
    {
        public async Task<Job> ExecuteAsync(Job input, AgentContext context, CancellationToken cancellationToken)
        {
            if (input.What == "ask")
                context.AskPerson<bool>("ok", "Go on?");
            if (input.What is "count" or "spawn")
            {
                var record = context.Record<int>($"account/{input.Customer}");
                record.Set(record.Value + 1);
            }
            if (input.What != "spawn")
                return input;
            var plan = Plan.Named("job").Step("one", "clerk", input with { What = "rest" });
            await context.CallAsync("child", plan, cancellationToken);
            return input with
            {
                What = $"{await runs.SubmitAsync(plan, new() { Detached = true, IdempotencyKey = input.Customer }, cancellationToken)}",
            };
        }
    }

    public sealed class Embedded : ErasingProgram
    {
        protected override Task<Func<CoordinationBuilder, CoordinationBuilder>> PrepareAsync()
        {
            Database = Path.Combine(Folder, "coordination.db");
            return Task.FromResult<Func<CoordinationBuilder, CoordinationBuilder>>(parts => parts.UseInMemory().UseSqlite(Database));
        }
    }

    public sealed class OnServers : ErasingProgram
    {
        protected override async Task<Func<CoordinationBuilder, CoordinationBuilder>> PrepareAsync()
        {
            var broker = await (await TestServers.Rabbit(Cancel)).NewVirtualHostAsync(Cancel);
            Database = await (await TestServers.Postgres(Cancel)).NewInstallationAsync(Cancel);
            return parts => parts.UseRabbitMq(broker.ToString()).UsePostgres(Database);
        }
    }
}
