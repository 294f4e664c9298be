using Coordination.Faults.Checker;
using Coordination.Testing;
using Npgsql;

namespace Coordination.Faults;

/// <summary>A host, and workers that call a scripted provider, on the shared servers. A worker that ends is replaced.</summary>
internal abstract class ProviderFleet(string suite, Broker broker, string database, Uri provider) : IAsyncDisposable
{
    /// <summary>The number of workers in a complete fleet.</summary>
    public const int Size = 3;

    protected static readonly TimeSpan Start = TimeSpan.FromSeconds(60);

    private readonly List<Slot> workers = [];
    private NodeProcess? host;

    public NpgsqlDataSource Store { get; } = NpgsqlDataSource.Create(database);

    public string Logs { get; } =
        Directory
            .CreateDirectory(Path.Combine(Suite.DefaultReports(), $"{TimeProvider.System.GetUtcNow():yyyyMMdd-HHmmss}-{suite}", "logs"))
            .FullName;

    public IReadOnlyList<Slot> Workers => workers;

    protected bool AreWorkersUp => workers.TrueForAll(slot => slot.Current.IsUp);

    /// <summary>The environment of every node.</summary>
    protected Dictionary<string, string> Common { get; } =
        new(StringComparer.Ordinal)
        {
            ["FAULTS_BROKER"] = broker.Address,
            ["FAULTS_DATABASE"] = database,
            ["FAULTS_PROVIDER"] = provider.ToString(),
            ["FAULTS_LEASE_S"] = "2",
            // Every node requires these, and these suites use none of them.
            ["FAULTS_SEED"] = "0",
            ["FAULTS_LEDGER"] = database,
            ["FAULTS_WINDOW"] = "0",
            ["FAULTS_FEEDER"] = "0",
            ["FAULTS_KEYS"] = "0",
            ["FAULTS_KILLER_EVERY"] = "0",
            ["COORD_FAILPOINTS_ENABLED"] = "1",
            ["DOTNET_ENVIRONMENT"] = "Testing",
        };

    /// <param name="faultOf">The additional environment of each of the worker's processes, which are numbered from 1.</param>
    /// <param name="program">Another version's node program.</param>
    public void AddWorker(Func<int, Dictionary<string, string>?>? faultOf = null, string? program = null)
    {
        var name = $"worker{workers.Count + 1}";
        workers.Add(new Slot(name, ["worker"], (life, _) => Node($"{name}-{life}", "worker", faultOf?.Invoke(life), program)));
    }

    public Task SayAsync(string command) => host!.SayAsync(command);

    public async Task<long> CountAsync(string rows, CancellationToken ct) =>
        (await EvidenceReader.RowsAsync(Store, $"SELECT count(*) FROM coordination.{rows}", row => row.GetInt64(0), ct))[0];

    public async ValueTask DisposeAsync()
    {
        foreach (var slot in workers)
        {
            await slot.DisposeAsync();
        }

        host?.Dispose();
        await Store.DisposeAsync();
    }

    protected Task StartHostAsync(string roles, CancellationToken ct)
    {
        host = Node("host", roles);
        return Eventually.Until(() => host.IsUp, Start, $"the host to start (see {Logs})", ct);
    }

    private NodeProcess Node(string name, string roles, Dictionary<string, string>? fault = null, string? program = null) =>
        new(
            name,
            roles,
            Path.Combine(Logs, name.Split('-')[0] + ".log"),
            new Dictionary<string, string>(Common.Concat(fault ?? []), StringComparer.Ordinal) { ["FAULTS_NAME"] = name },
            program
        );
}
