using System.Runtime.ExceptionServices;
using Coordination.Persistence;
using Microsoft.Data.Sqlite;

namespace Coordination.Simulation;

/// <summary>Runs seeds one after the other in this process.</summary>
internal sealed class Laboratory : IDisposable
{
    private const int MaxMoves = 3_000_000;
    private const string RunsAndHistories = """
        SELECT format('%s %s %s %s %s', run_id, status, plan, steps, ending) FROM run UNION ALL
        SELECT * FROM (SELECT format('%s %s %s %s %s %s', run_id, at, type, step_id, attempt, data) FROM run_history ORDER BY at, run_id, seq)
        """;

    private readonly PersistenceMetrics metrics = new();
    private readonly string folder;
    private readonly string template;
    private readonly Bug bug;
    private readonly Action<string>? print;

    public Laboratory(Bug bug, Action<string>? print)
    {
        this.bug = bug;
        this.print = print;
        SqliteClock.Install();
        var memory = Directory.Exists("/dev/shm") ? "/dev/shm" : Path.GetTempPath();
        folder = Path.Combine(memory, $"coordination-simulation-{Environment.ProcessId}");
        Directory.CreateDirectory(folder);
        SqliteClock.Set(DateTimeOffset.UnixEpoch);
        template = Ground.MakeTemplateAsync(folder).GetAwaiter().GetResult();
    }

    public Result Run(int seed)
    {
        var dice = new Dice(seed);
        var scenario = Scenario.Draw(seed, dice);
        using var ground = Ground.Open(template, $"{seed}.db", scenario.Grace);
        var world = new World(scenario, dice, ground, metrics, bug, print);
        world.Trace(scenario.ToString());
        AppDomain.CurrentDomain.FirstChanceException += OnException;
        try
        {
            new Pump(world.Time, MaxMoves).Run(world.RunAsync);
        }
        catch (Exception e)
        {
            world.Checks.Violated("run", e.ToString());
        }

        AppDomain.CurrentDomain.FirstChanceException -= OnException;
        if (print is not null && world.Checks.Failed)
            ground.Read(RunsAndHistories, row => row.GetString(0)).ForEach(print);
        return new Result(scenario, world.Hash, world.Checks.Violations);

        // The product treats an invalid statement like an outage and retries it, so the code behind it would silently go untested.
        void OnException(object? sender, FirstChanceExceptionEventArgs thrown)
        {
            if (thrown.Exception is SqliteException { SqliteErrorCode: 1 } invalid && world.Checks.Violations.Count == 0)
                world.Checks.Violated("sql", invalid.Message);
        }
    }

    public void Dispose()
    {
        metrics.Dispose();
        Directory.Delete(folder, recursive: true);
    }
}

/// <summary>What came of a seed.</summary>
internal sealed record Result(Scenario Scenario, ulong Hash, IReadOnlyList<string> Violations);
