using System.Diagnostics;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace Coordination.Bench.Day;

/// <summary>A host of runs and workers, each a process of its own, and this program as their client.</summary>
internal sealed class Fleet : IAsyncDisposable
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(30);
    private readonly Dictionary<string, string> environment;
    private readonly IHost client;
    private readonly NpgsqlDataSource store;
    private readonly NpgsqlDataSource ledger;
    private readonly Dictionary<string, Process> members = [];

    private Fleet(Dictionary<string, string> environment, IHost client)
    {
        (this.environment, this.client) = (environment, client);
        store = NpgsqlDataSource.Create(environment["DAY_DATABASE"]);
        ledger = NpgsqlDataSource.Create(environment["DAY_LEDGER"]);
    }

    public RunClient Runs => client.Services.GetRequiredService<RunClient>();

    public StopClient Stops => client.Services.GetRequiredService<StopClient>();

    public static async Task<Fleet> StartAsync(Uri broker, PostgresServer postgres)
    {
        var told = new Dictionary<string, string>
        {
            ["DAY_BROKER"] = broker.ToString(),
            ["DAY_DATABASE"] = await postgres.NewDatabaseAsync(),
            ["DAY_LEDGER"] = await postgres.NewDatabaseAsync(),
        };
        using (var migrator = Build(told, backbone => backbone.AddRuns()))
            await migrator.Services.GetRequiredService<SchemaMigrator>().MigrateAsync();
        var submitter = Build(told, _ => { });
        await submitter.StartAsync();
        var fleet = new Fleet(told, submitter);
        await using var tables = fleet.ledger.CreateCommand(
            """
            CREATE TABLE paid (run_id uuid NOT NULL, at timestamptz NOT NULL DEFAULT clock_timestamp());
            CREATE TABLE stopped (run_id uuid NOT NULL, at timestamptz NOT NULL DEFAULT clock_timestamp());
            """
        );
        await tables.ExecuteNonQueryAsync();
        await fleet.JoinAsync("host", "host");
        return fleet;
    }

    private static IHost Build(Dictionary<string, string> told, Action<CoordinationBuilder> more)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddCoordination(backbone =>
        {
            backbone.UseRabbitMq(told["DAY_BROKER"]).UsePostgres(told["DAY_DATABASE"]);
            more(backbone);
        });
        builder.Services.AddRunClient();
        return builder.Build();
    }

    /// <param name="types">One agent type, or several of one process.</param>
    /// <param name="places">Of each.</param>
    public async Task WorkAsync(string types, int places)
    {
        await JoinAsync(types, "worker", ("DAY_TYPES", types), ("DAY_PLACES", $"{places}"));
        await Eventually.Until(
            async () => !types.Split(',').Except(await Runs.GetAgentTypesAsync()).Any(),
            TimeSpan.FromMinutes(1),
            $"{types} to be known"
        );
    }

    public async Task LeaveAsync(string name)
    {
        using var member = members[name];
        members.Remove(name);
        using (var kill = Process.Start("/bin/kill", ["-TERM", $"{member.Id}"]))
            await kill.WaitForExitAsync();
        await member.WaitForExitAsync();
    }

    /// <summary>Submits runs of one step, so many at a time.</summary>
    public async Task<IReadOnlyList<Guid>> SubmitAsync(int count, string type, int ms, TimeSpan timeout, TimeSpan? deadline = null)
    {
        var plan = Plan.Named(type).Step("pay", type, new Bill(ms), timeout: timeout);
        RunPlan built = deadline is { } within ? plan.Within(within) : plan;
        var runs = new Guid[count];
        await Parallel.ForAsync(
            0,
            count,
            new ParallelOptions { MaxDegreeOfParallelism = 32 },
            async (i, token) => runs[i] = await Runs.SubmitAsync(built, cancellationToken: token)
        );
        return runs;
    }

    public Task UntilAsync(string condition, long count) =>
        Eventually.Until(async () => await CountAsync("coord_v1_runs", condition) >= count, MaxWait, $"{count} runs with {condition}");

    public async Task<long> CountAsync(string view, string condition) =>
        (long)(await OneAsync(store, $"SELECT count(*) FROM coordination.{view} WHERE {condition}"))!;

    public async Task<long> PaidAsync(string condition = "TRUE") =>
        (long)(await OneAsync(ledger, $"SELECT count(*) FROM paid WHERE {condition}"))!;

    public async Task<IReadOnlyDictionary<Guid, DateTimeOffset>> StoppedAsync()
    {
        await using var command = ledger.CreateCommand("SELECT run_id, min(at) FROM stopped GROUP BY run_id");
        await using var reader = await command.ExecuteReaderAsync();
        var stopped = new Dictionary<Guid, DateTimeOffset>();
        while (await reader.ReadAsync())
            stopped[reader.GetGuid(0)] = reader.GetFieldValue<DateTimeOffset>(1);
        return stopped;
    }

    public async Task<IReadOnlyList<Guid>> RunningAsync(string type, int limit)
    {
        await using var command = store.CreateCommand(
            $"SELECT run_id FROM coordination.step_claim WHERE state = 'open' AND owner IS NOT NULL AND agent_type = '{type}' "
                + $"AND NOT cancel_requested ORDER BY claimed_at DESC LIMIT {limit}"
        );
        await using var reader = await command.ExecuteReaderAsync();
        var runs = new List<Guid>();
        while (await reader.ReadAsync())
            runs.Add(reader.GetGuid(0));
        return runs;
    }

    private static async Task<object?> OneAsync(NpgsqlDataSource source, string sql)
    {
        await using var command = source.CreateCommand(sql);
        return await command.ExecuteScalarAsync();
    }

    private async Task JoinAsync(string name, string role, params (string Name, string Value)[] more)
    {
        var start = new ProcessStartInfo(Environment.ProcessPath!, [Member.Argument, role])
        {
            RedirectStandardOutput = true,
            UseShellExecute = false,
        };
        foreach (var (key, value) in environment.Select(pair => (pair.Key, pair.Value)).Concat(more))
            start.Environment[key] = value;
        var member = members[name] = Process.Start(start)!;
        while (await member.StandardOutput.ReadLineAsync() is { } line && line != "up") { }
        _ = member.StandardOutput.ReadToEndAsync();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var name in members.Keys.ToList())
            await LeaveAsync(name);
        await client.StopAsync();
        client.Dispose();
        await store.DisposeAsync();
        await ledger.DisposeAsync();
    }
}
