using System.Globalization;
using Coordination.Faults.Checker;
using Coordination.Faults.Matrix;
using Coordination.Testing;
using Npgsql;

namespace Coordination.Faults.Budgets;

/// <summary>A host and three workers on the shared servers. Each worker is killed at its planned failpoints and replaced.</summary>
internal sealed class BudgetFleet(BudgetSettings settings, Broker broker, string database, Uri provider) : IAsyncDisposable
{
    /// <summary>After the charge, after the intent and after the call.</summary>
    public static readonly string[] Failpoints = ["B1", "E1", "E2"];

    private const int Workers = 3;
    private static readonly TimeSpan Start = TimeSpan.FromSeconds(60);

    private readonly List<Slot> workers = [];
    private readonly List<CrashLife> lives = [];
    private NodeProcess? host;

    public NpgsqlDataSource Store { get; } = NpgsqlDataSource.Create(database);

    public string Logs { get; } =
        Directory
            .CreateDirectory(
                Path.Combine(
                    Suite.DefaultReports(),
                    $"{TimeProvider.System.GetUtcNow():yyyyMMdd-HHmmss}-budgets-seed{settings.Seed}",
                    "logs"
                )
            )
            .FullName;

    public int KillsAt(string failpoint) => lives.Count(life => life.Failpoint == failpoint && life.HasHappened);

    public async Task StartAsync(CancellationToken ct)
    {
        host = Node("host", "migrate,host,ballots", []);
        await Eventually.Until(() => host.IsUp, Start, $"the host to start (see {Logs})", ct);
        await using (var watch = Store.CreateCommand(Watch))
        {
            await watch.ExecuteNonQueryAsync(ct);
        }

        var draw = new Random(settings.Seed);
        for (var worker = 0; worker < Workers; worker++)
        {
            var name = $"worker{worker + 1}";
            var own = Enumerable
                .Range(worker, settings.Kills)
                .Select(turn => (Turn: turn, Point: Failpoints[turn % Failpoints.Length]))
                .Select(kill => new CrashLife(
                    kill.Point,
                    kill.Point,
                    draw.Next(settings.Hits, 3 * settings.Hits),
                    Path.Combine(Logs, $"{name}-{kill.Turn}.hit")
                ))
                .ToList();
            lives.AddRange(own);
            workers.Add(
                new Slot(
                    name,
                    ["worker"],
                    (life, _) => Node($"{name}-{life}", "worker", own.ElementAtOrDefault(life - 1)?.Environment ?? [])
                )
            );
        }

        // The ledger takes the owner of a call from the announcement of its agent type.
        await Eventually.Until(
            async () =>
                workers.TrueForAll(slot => slot.Current.IsUp)
                && await CountAsync("coord_v1_agent_types WHERE owner IS NOT NULL", ct) == Agents.Count,
            Start,
            $"the workers to announce their agents (see {Logs})",
            ct
        );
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

    private NodeProcess Node(string name, string roles, Dictionary<string, string> fault) =>
        new(
            name,
            roles,
            Path.Combine(Logs, name.Split('-')[0] + ".log"),
            new Dictionary<string, string>(fault)
            {
                ["FAULTS_NAME"] = name,
                ["FAULTS_BROKER"] = broker.Address,
                ["FAULTS_DATABASE"] = database,
                ["FAULTS_PROVIDER"] = provider.ToString(),
                ["FAULTS_SEED"] = settings.Seed.ToString(CultureInfo.InvariantCulture),
                ["FAULTS_LEASE_S"] = "2",
                // Every node requires these, and this suite uses none of them.
                ["FAULTS_LEDGER"] = database,
                ["FAULTS_WINDOW"] = "0",
                ["FAULTS_FEEDER"] = "0",
                ["FAULTS_KEYS"] = "0",
                ["FAULTS_KILLER_EVERY"] = "0",
                ["COORD_FAILPOINTS_ENABLED"] = "1",
                ["DOTNET_ENVIRONMENT"] = "Testing",
            }
        );

    /// <summary>Records every committed state of a budget, and every charge: the product deletes the void ones.</summary>
    private const string Watch = """
        CREATE SCHEMA faults;
        CREATE TABLE faults.budget (id text, limit_usd bigint, spent_usd bigint, reserved_usd bigint);
        CREATE FUNCTION faults.log_budget() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
          INSERT INTO faults.budget VALUES (NEW.id, NEW.limit_usd, NEW.spent_usd, NEW.reserved_usd); RETURN NULL; END $$;
        CREATE TRIGGER faults_log AFTER INSERT OR UPDATE ON coordination.budget FOR EACH ROW EXECUTE FUNCTION faults.log_budget();
        CREATE TABLE faults.charge (id bigint, run_id uuid, effect_key text, attempt integer, epoch bigint);
        CREATE FUNCTION faults.log_charge() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
          INSERT INTO faults.charge VALUES (NEW.id, NEW.run_id, NEW.effect_key, NEW.attempt, NEW.epoch); RETURN NULL; END $$;
        CREATE TRIGGER faults_log AFTER INSERT ON coordination.spend FOR EACH ROW WHEN (NEW.state = 'charged') EXECUTE FUNCTION faults.log_charge();
        """;
}
