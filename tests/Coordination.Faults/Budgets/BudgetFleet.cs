using Coordination.Faults.Matrix;
using Coordination.Testing;

namespace Coordination.Faults.Budgets;

/// <summary>A host and three workers on the shared servers. Each worker is killed at its planned failpoints and replaced.</summary>
internal sealed class BudgetFleet(BudgetSettings settings, Broker broker, string database, Uri provider)
    : ProviderFleet($"budgets-seed{settings.Seed}", broker, database, provider)
{
    /// <summary>After the charge, after the intent and after the call.</summary>
    public static readonly string[] Failpoints = ["B1", "E1", "E2"];

    private readonly List<CrashLife> lives = [];

    public int KillsAt(string failpoint) => lives.Count(life => life.Failpoint == failpoint && life.HasHappened);

    public async Task StartAsync(CancellationToken ct)
    {
        await StartHostAsync("migrate,host,ballots", ct);
        await using (var watch = Store.CreateCommand(Watch))
        {
            await watch.ExecuteNonQueryAsync(ct);
        }

        var draw = new Random(settings.Seed);
        for (var worker = 0; worker < Size; worker++)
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
            AddWorker(life => own.ElementAtOrDefault(life - 1)?.Environment, settings.WorkerProgram);
        }

        // The ledger takes the owner of a call from the announcement of its agent type.
        await Eventually.Until(
            async () => AreWorkersUp && await CountAsync("coord_v1_agent_types WHERE owner IS NOT NULL", ct) == Agents.Count,
            Start,
            $"the workers to announce their agents (see {Logs})",
            ct
        );
    }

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
