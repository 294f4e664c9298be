using System.Globalization;
using System.Text.Json;
using Coordination.Faults.Checker;
using Coordination.Faults.Matrix;
using Npgsql;

namespace Coordination.Faults.Trees;

/// <summary>Servers, the sink, and processes that have to do with trees of runs.</summary>
internal sealed class TreeFleet : IAsyncDisposable
{
    /// <summary>Steps that call runs.</summary>
    public const string Callers = "caller";

    /// <summary>Both types: those who call and those who are called.</summary>
    public const string Everybody = "caller,called";

    private readonly TreeSettings settings;
    private readonly NpgsqlDataSource sink;
    private readonly MatrixFleet fleet;

    private TreeFleet(TreeSettings settings, World world, string outside, string logs)
    {
        (this.settings, World, Logs) = (settings, world, logs);
        sink = NpgsqlDataSource.Create(outside);
        fleet = new MatrixFleet(
            world,
            new MatrixSettings
            {
                Seed = settings.Seed,
                Window = settings.Window,
                Lease = settings.Lease,
            },
            outside,
            logs
        );
    }

    public World World { get; }

    public string Logs { get; }

    public static async Task<TreeFleet> StartAsync(TreeSettings settings, string name, CancellationToken ct)
    {
        var logs = Directory
            .CreateDirectory(
                Path.Combine(
                    settings.Reports ?? Suite.DefaultReports(),
                    $"{TimeProvider.System.GetUtcNow():yyyyMMdd-HHmmss}-{name}-seed{settings.Seed}",
                    "logs"
                )
            )
            .FullName;
        var world = await World.WithUndisturbedBrokerAsync(ct);
        var started = new TreeFleet(settings, world, await world.NewOutsideDatabaseAsync(ct), logs);
        await Task.WhenAll(started.fleet.MigrateAsync(ct), started.fleet.StartSinkAsync(ct));
        await world.WatchAsync(ct);
        return started;
    }

    /// <summary>A place whose processes are killed and replaced.</summary>
    public Slot Slot(string name, string roles, string types) =>
        new(name, roles.Split(','), (life, more) => Node($"{name}-{life}", roles, types, more));

    /// <summary>A process for whoever starts it to end.</summary>
    public NodeProcess Node(string name, string roles, string types, IReadOnlyDictionary<string, string>? more = null) =>
        fleet.Node(
            name,
            roles,
            new Dictionary<string, string>(more ?? new Dictionary<string, string>())
            {
                ["FAULTS_TREES"] = types,
                ["FAULTS_TREE_CALLS"] = settings.Calls.ToString(CultureInfo.InvariantCulture),
                ["FAULTS_TREE_S"] = settings.Time.TotalSeconds.ToString(CultureInfo.InvariantCulture),
            }
        );

    /// <summary>Returns when every run has ended; false when that takes too long.</summary>
    public async Task<bool> EndsAsync(CancellationToken ct) => await new MatrixRest(World, settings.MaxWait).ParkedAsync(ct) is not null;

    /// <summary>Calls that the sink has received after a moment of this machine's clock, by their keys.</summary>
    public Task<List<string>> CallsSinceAsync(DateTimeOffset at, CancellationToken ct) =>
        EvidenceReader.RowsAsync(sink, $"SELECT effect_key FROM call WHERE at > '{at:O}' ORDER BY id", row => row.GetString(0), ct);

    public async Task<TreeEvidence> ReadAsync(CancellationToken ct)
    {
        await using var store = await Moment.OfAsync(World.Store, ct);
        await using var ledger = await Moment.OfAsync(World.Ledger, ct);
        await using var outside = await Moment.OfAsync(sink, ct);
        return new TreeEvidence
        {
            Calls = settings.Calls,
            Matrix = await MatrixEvidenceReader.ReadAsync(store, ledger, outside, queues: [], ct),
            Called = await store.RowsAsync(
                "SELECT run_id, parent_run_id, call FROM coordination.coord_v1_children",
                row => new CalledRun(row.GetGuid(0), row.GetGuid(1), row.IsDBNull(2) ? null : row.GetString(2)),
                ct
            ),
            Results = await store.RowsAsync(
                "SELECT run_id, outputs::jsonb -> 'one' FROM coordination.run WHERE outputs::jsonb -> 'one' ? 'last'",
                row => Read(row.GetGuid(0), row.GetString(1)),
                ct
            ),
        };
    }

    private static StepResult Read(Guid run, string json)
    {
        var output = JsonElement.Parse(json);
        return new StepResult(
            run,
            [output.GetProperty("first").GetInt64(), output.GetProperty("last").GetInt64()],
            [.. output.GetProperty("called").EnumerateArray().Select(number => number.GetInt64())]
        );
    }

    public async ValueTask DisposeAsync()
    {
        await fleet.DisposeAsync();
        await sink.DisposeAsync();
        await World.DisposeAsync();
    }
}
