using System.Collections.Concurrent;
using Coordination.Persistence.Tests;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;
using Generic = Microsoft.Extensions.Hosting.Host;

namespace Coordination.Host.Tests.Isolation;

/// <summary>
/// Two more teams of one tenant, whose agents pay for a model. A team budget covers <c>gold-work</c>, an agent budget <c>tin-work</c>, and none <c>tin-free</c>.
/// </summary>
public sealed class PayingTeams(Intruders intruders) : IAsyncLifetime
{
    public const decimal Plenty = 1_000_000;

    private readonly ConcurrentDictionary<Guid, TaskCompletionSource> gates = new();
    private readonly List<IHost> workers = [];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public RunClient Gold { get; private set; } = null!;
    public RunClient Tin { get; private set; } = null!;
    public BudgetClient Budgets => intruders.TeamInstallation.Host<BudgetClient>();
    public BudgetScope GoldsScope => BudgetScope.Team(intruders.TeamInstallation.NameOf("gold"));
    public BudgetScope TinsScope { get; } = BudgetScope.Agent("tin-work");

    /// <summary>A run of gold with a budget of its own. It has made one call, and keeps its claim open.</summary>
    public Guid GoldsRun { get; private set; }

    /// <summary>The same of tin, without a budget of its own.</summary>
    public Guid TinsRun { get; private set; }

    /// <summary>Counts the round trips of tin's worker to the database.</summary>
    internal RoundTripCounter Counter { get; private set; } = null!;

    public TaskCompletionSource Gate(Guid run) =>
        gates.GetOrAdd(run, _ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));

    public async ValueTask InitializeAsync()
    {
        var installation = intruders.TeamInstallation;
        await installation.AddAsync("gold", "--agents", "gold-work");
        await installation.AddAsync("tin", "--agents", "tin-work,tin-free");
        await installation
            .Host<PriceClient>()
            .SetAsync(new Dictionary<string, ModelPrice> { [PayingAgent.Model] = PayingAgent.Price }, "ada", Cancel);
        await LimitAsync(GoldsScope, Plenty);
        await LimitAsync(TinsScope, Plenty);

        // Without TLS and prepared statements, the counter sees the SQL of every request.
        var counted = new NpgsqlConnectionStringBuilder(installation.Logins["tin"].Database)
        {
            SslMode = SslMode.Disable,
            MaxAutoPrepare = 0,
        };
        Counter = new RoundTripCounter(counted.Host!, counted.Port);
        (counted.Host, counted.Port) = ("127.0.0.1", Counter.Port);
        Gold = await StartAsync("gold", installation.Logins["gold"].Database, "gold-work");
        Tin = await StartAsync("tin", counted.ConnectionString, "tin-work", "tin-free");
        await intruders.UntilAsync(
            "SELECT '' FROM coordination.agent_type WHERE agent_type IN ('gold-work', 'tin-work', 'tin-free') HAVING count(*) = 3"
        );

        GoldsRun = await Gold.SubmitAsync(PlanOf("gold-work", new Purchase(1, Purchase.AtEnd)).Budget(usd: 5), null, Cancel);
        TinsRun = await Tin.SubmitAsync(PlanOf("tin-work", new Purchase(1, Purchase.AtEnd)), null, Cancel);
        await SettledAsync(GoldsRun);
        await SettledAsync(TinsRun);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var gate in gates.Values)
            gate.TrySetResult();
        foreach (var worker in workers)
        {
            await worker.StopAsync();
            worker.Dispose();
        }
        await Counter.DisposeAsync();
    }

    public static PlanBuilder PlanOf(string agentType, Purchase purchase) =>
        Plan.Named("purchase").Step("buy", agentType, purchase, timeout: TimeSpan.FromMinutes(5));

    public Task<BudgetInfo> LimitAsync(BudgetScope scope, decimal usd) =>
        Budgets.SetAsync(scope, BudgetPeriod.Month, "ada", usd, cancellationToken: Cancel);

    /// <summary>Waits until the run has paid calls, and the host has settled all of them.</summary>
    public Task SettledAsync(Guid run) =>
        intruders.UntilAsync($"SELECT '' FROM coordination.spend WHERE run_id = '{run}' HAVING bool_and(settled)");

    private async Task<RunClient> StartAsync(string team, string database, params string[] agentTypes)
    {
        var builder = Generic.CreateEmptyApplicationBuilder(null);
        builder.Services.AddCoordination(backbone =>
            backbone.UseRabbitMq(intruders.TeamInstallation.Logins[team].Broker).UsePostgres(database)
        );
        builder.Services.AddRunClient().AddSingleton(this);
        foreach (var type in agentTypes)
            builder.Services.AddAgent<PayingAgent>(type);
        builder.Services.ConfigureWorkers(options => options.PollInterval = TimeSpan.FromMilliseconds(250));
        var worker = builder.Build();
        workers.Add(worker);
        await worker.StartAsync(Cancel);
        return worker.Services.GetRequiredService<RunClient>();
    }
}
