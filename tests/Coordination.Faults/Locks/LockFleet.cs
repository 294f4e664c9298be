using Coordination.Faults.Checker;
using Coordination.Testing;
using Npgsql;

namespace Coordination.Faults.Locks;

/// <summary>A client that submits and is never disturbed, the hosts and workers that a suite adds, and the target of their steps.</summary>
internal sealed class LockFleet : IAsyncDisposable
{
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    private readonly List<Slot> slots = [];
    private readonly Broker broker;
    private readonly string database;
    private NodeProcess? client;

    private LockFleet(string suite, Broker broker, string database)
    {
        (this.broker, this.database, Store) = (broker, database, NpgsqlDataSource.Create(database));
        Logs = Directory
            .CreateDirectory(Path.Combine(Suite.DefaultReports(), $"{TimeProvider.System.GetUtcNow():yyyyMMdd-HHmmss}-{suite}", "logs"))
            .FullName;
    }

    public NpgsqlDataSource Store { get; }

    public string Logs { get; }

    public int Submitted { get; private set; }

    public static async Task<LockFleet> StartAsync(string suite, Broker broker, CancellationToken ct)
    {
        var fleet = new LockFleet(suite, broker, await (await TestServers.Postgres(ct)).NewInstallationAsync(ct));
        try
        {
            // A node that migrates also handles runs, so the client cannot do it.
            using (var migration = fleet.Node("migrate", "migrate", [], program: null))
            {
                await migration.EndedAsync(ct);
            }

            await fleet.ExecuteAsync(LockTarget.Schema, ct);
            fleet.client = fleet.Node("client", "client", [], program: null);
            return fleet;
        }
        catch
        {
            await fleet.DisposeAsync();
            throw;
        }
    }

    /// <param name="faultOf">The additional environment of each of the slot's processes, which are numbered from 1.</param>
    /// <param name="program">Another version's node program.</param>
    public Slot Add(string name, string role, Func<int, Dictionary<string, string>?>? faultOf = null, string? program = null)
    {
        slots.Add(new Slot(name, [role], (life, _) => Node($"{name}-{life}", role, faultOf?.Invoke(life) ?? [], program)));
        return slots[^1];
    }

    public Task UntilUpAsync(IEnumerable<Slot> some, CancellationToken ct) =>
        Eventually.Until(() => client!.IsUp && some.All(slot => slot.Current.IsUp), MaxWait, $"the processes to start (see {Logs})", ct);

    /// <param name="kind">One of the plans of <c>LockWork</c>.</param>
    public async Task<Guid> SubmitAsync(string kind, params string[] names)
    {
        var run = Guid.NewGuid();
        Submitted++;
        await client!.SayAsync($"deposit {run} {kind} {string.Join(' ', names)}");
        return run;
    }

    public Task RetryDeadLettersAsync() => client!.SayAsync("retry letters");

    public Task<long> EndedAsync(CancellationToken ct) => CountAsync("coordination.run WHERE ended_at IS NOT NULL", ct);

    public async Task<long> CountAsync(string rows, CancellationToken ct) =>
        (await EvidenceReader.RowsAsync(Store, $"SELECT count(*) FROM {rows}", row => row.GetInt64(0), ct))[0];

    public Task UntilAnyAsync(string rows, CancellationToken ct) =>
        Eventually.Until(async () => await CountAsync(rows, ct) > 0, MaxWait, $"a row in {rows} (see {Logs})", ct);

    /// <summary>Waits until every submitted run has ended, and every lock delay.</summary>
    public Task UntilSettledAsync(CancellationToken ct) =>
        Eventually.Until(
            async () =>
                await EndedAsync(ct) == Submitted && await CountAsync("coordination.lock_request WHERE closed_until IS NOT NULL", ct) == 0,
            MaxWait,
            $"all {Submitted} runs to end (see {Logs})",
            ct
        );

    public async Task ExecuteAsync(string sql, CancellationToken ct)
    {
        await using var command = Store.CreateCommand(sql);
        await command.ExecuteNonQueryAsync(ct);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var slot in slots)
        {
            await slot.DisposeAsync();
        }

        client?.Dispose();
        await Store.DisposeAsync();
    }

    private NodeProcess Node(string name, string roles, Dictionary<string, string> fault, string? program) =>
        new(
            name,
            roles,
            Path.Combine(Logs, name.Split('-')[0] + ".log"),
            new Dictionary<string, string>(fault, StringComparer.Ordinal)
            {
                ["FAULTS_NAME"] = name,
                ["FAULTS_LOCKS"] = "1",
                ["FAULTS_BROKER"] = broker.Address,
                ["FAULTS_DATABASE"] = database,
                ["FAULTS_LEDGER"] = database,
                ["FAULTS_LEASE_S"] = "1",
                // Every node requires these, and the lock suites use none of them.
                ["FAULTS_SEED"] = "0",
                ["FAULTS_WINDOW"] = "0",
                ["FAULTS_FEEDER"] = "0",
                ["FAULTS_KEYS"] = "0",
                ["FAULTS_KILLER_EVERY"] = "0",
                ["COORD_FAILPOINTS_ENABLED"] = "1",
                ["DOTNET_ENVIRONMENT"] = "Testing",
            },
            program
        );
}
