using System.Data.Common;
using Coordination.Client;
using Coordination.Operations;
using Coordination.Persistence;
using Coordination.Store;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;

namespace Coordination.TestHost.Tests.Laws;

/// <summary>A host on PostgreSQL and RabbitMQ, and an application whose agents and client have a team's login. No time is skipped.</summary>
internal sealed class ServerInstallation(PostgresServer postgres, Uri hostBroker, Uri teamBroker, string database) : Installation
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);
    private static readonly string[] AgentTypes =
    [
        .. Enum.GetValues<Channel>().Select(Agents.TypeOf),
        .. PayoutAgents.Types,
        .. SagaAgents.Types,
        .. JobAgents.Types,
        Archive.Importer.AgentType,
        .. Spender.Types,
    ];

    private readonly string password = Guid.NewGuid().ToString("N");
    private string current = database;
    private string? backup;
    private IHost? host;
    private IHost? application;

    public override RunClient Runs => application!.Services.GetRequiredService<RunClient>();

    public override IServiceProvider Operator => host!.Services;

    /// <summary>Settling waits for the repair.</summary>
    public override TimeSpan RepairTime => TimeSpan.Zero;

    private string Login => teamBroker.UserInfo.Split(':')[0];

    private string TeamDatabase => new NpgsqlConnectionStringBuilder(current) { Username = Login, Password = password }.ConnectionString;

    public static async Task<Installation> StartAsync()
    {
        var (postgres, rabbit) = (await TestServers.Postgres(Token), await TestServers.Rabbit(Token));
        var broker = await rabbit.NewVirtualHostAsync(Token);
        var rights = TeamUser.Of(
            new Team
            {
                Name = "laws",
                Agents = AgentTypes,
                Voters = PayoutAgents.Voters,
            }
        );
        var user = await rabbit.NewUserAsync(broker, rights.Login, rights.Configure, rights.Write, rights.Read, Token);
        var installation = new ServerInstallation(postgres, broker, user, await postgres.NewInstallationAsync(Token));
        await installation.InstallAsync();
        await installation.StartAllAsync();
        return installation;
    }

    public override async Task SettleAsync(Func<Task<bool>> isSettled, CancellationToken token)
    {
        try
        {
            await Eventually.Until(isSettled, MaxWait, "all requests to end or wait", token);
        }
        catch (TimeoutException)
        {
            // The oracle names the request.
        }
    }

    public override Task PassAsync(TimeSpan time) => Task.CompletedTask;

    /// <summary>A cache of that age is the only signal.</summary>
    public override Task RefreshLimitsAsync() => Task.Delay(AdmissionGate.Fresh, Token);

    public override async Task<DbConnection> ConnectAsync() => await OpenAsync(TeamDatabase);

    /// <summary>The cancellations of an interrupting message arrive, because their repair would take minutes.</summary>
    public override async Task LoseSubmissionAsync(Func<RunClient, Task> call)
    {
        await using var client = new ServiceCollection()
            .AddCoordinationClient(TeamDatabase, store => store.Grace = TimeSpan.FromHours(1))
            .BuildServiceProvider();
        await call(client.GetRequiredService<RunClient>());
        await using var connection = await OpenAsync();
        await MarkerScan.QueryAsync(
            connection,
            "DELETE FROM coordination.outbox WHERE message_type LIKE 'run.submit.%' AND due_at > now() + interval '30 minutes'"
        );
        await MarkerScan.QueryAsync(connection, "UPDATE coordination.outbox SET due_at = now() WHERE message_type LIKE 'run.cancel.%'");
    }

    /// <summary>Stops the application without a grace period. The fault suites kill real processes.</summary>
    public override async Task CrashAsync()
    {
        Outside.CutOff();
        await StopAsync(application);
        Outside.Reset();
        await StartApplicationAsync();
    }

    /// <summary>PostgreSQL copies only a database without connections.</summary>
    public override async Task BackUpAsync()
    {
        await StopAllAsync();
        backup = await postgres.NewDatabaseAsync(current, Token);
        await StartAllAsync();
    }

    public override async Task RestoreAsync(Func<IServiceProvider, Task> beforeStart)
    {
        await StopAllAsync();
        current = await postgres.NewDatabaseAsync(backup, Token);
        await using (var office = OpenOffice())
            await beforeStart(office);
        await StartAllAsync();
    }

    public override async Task<IReadOnlyList<string>> FindAsync(IReadOnlyList<string> markers)
    {
        await using var connection = await OpenAsync();
        var cells = (await MarkerScan.RowsAsync(connection)).SelectMany(row => row.Values).ToList();
        return [.. markers.Where(marker => cells.Exists(cell => cell.Contains(marker, StringComparison.Ordinal)))];
    }

    public override async ValueTask DisposeAsync() => await StopAllAsync();

    private static async Task<IHost> StartAsync(Action<IServiceCollection> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        configure(builder.Services);
        var process = builder.Build();
        await process.StartAsync(Token);
        return process;
    }

    private static async Task StopAsync(IHost? process)
    {
        await using (process as IAsyncDisposable)
            await (process?.StopAsync(CancellationToken.None) ?? Task.CompletedTask);
    }

    private async Task InstallAsync()
    {
        await using var office = OpenOffice();
        await office.GetRequiredService<SchemaMigrator>().MigrateAsync(cancellationToken: Token);
        await using var source = NpgsqlDataSource.Create(current);
        var team = new Team
        {
            Name = Team.NameOf(Login),
            Agents = AgentTypes,
            Voters = PayoutAgents.Voters,
            Locks = [SagaAgents.RecordPrefix],
        };
        var script = TeamRole.Put(team, new NpgsqlConnectionStringBuilder(current).Database!, new RolePassword(password, plain: false));
        await new TeamService(source, office.GetRequiredService<TeamStore>()).ApplyAsync(script, Token);
    }

    private async Task StartAllAsync()
    {
        host = await StartAsync(services =>
        {
            services.AddCoordination(coordination =>
                coordination
                    .UseRabbitMq(hostBroker.AbsoluteUri)
                    .UsePostgres(current)
                    .AddConsensus(PayoutAgents.AddPolicy)
                    .AddRuns(options => (options.LookAfter, options.LockDelay) = (TimeSpan.FromSeconds(1), TimeSpan.Zero))
            );
            AddOperator(services);
        });
        await StartApplicationAsync();
        await Eventually.Until(async () => !AgentTypes.Except(await Runs.GetAgentTypesAsync(Token)).Any(), MaxWait, "the agents", Token);
    }

    private async Task StartApplicationAsync() =>
        application = await StartAsync(services =>
        {
            services.AddCoordination(coordination => coordination.UseRabbitMq(teamBroker.AbsoluteUri).UsePostgres(TeamDatabase));
            services.ConfigureWorkers(workers =>
                (workers.ShutdownGrace, workers.PollInterval) = (TimeSpan.Zero, TimeSpan.FromMilliseconds(200))
            );
            Agents.AddTo(services.AddRunClient(), this);
            PayoutAgents.AddTo(services, this);
            SagaAgents.AddTo(services, this);
            JobAgents.AddTo(services, this);
            Archive.AddTo(services, this);
            Spender.AddTo(services, Model);
        });

    private async Task StopAllAsync()
    {
        var (stopping, stopped) = (application, host);
        (application, host) = (null, null);
        await StopAsync(stopping);
        await StopAsync(stopped);
    }

    private ServiceProvider OpenOffice()
    {
        var services = new ServiceCollection().AddCoordinationClient(current);
        AddOperator(services);
        return services.BuildServiceProvider();
    }

    private async Task<NpgsqlConnection> OpenAsync(string? connectionString = null)
    {
        var connection = new NpgsqlConnection($"{connectionString ?? current};Pooling=false");
        await connection.OpenAsync(Token);
        return connection;
    }
}
