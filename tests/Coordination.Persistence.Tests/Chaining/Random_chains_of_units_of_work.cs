using System.Globalization;

namespace Coordination.Persistence.Tests;

/// <summary>A property test of in-process chaining, which exists on PostgreSQL only and is therefore outside the simulation.</summary>
[Trait("needs", "servers")]
public sealed class Random_chains_of_units_of_work
{
    private const string SeedVariable = "COORDINATION_CHAIN_SEED";
    private const int Parallelism = 6;
    private const int PlansPerBatch = 120;

    /// <summary>The paths taken depend on timing, so further batches run while a path is missing.</summary>
    private const int MaxBatches = 4;
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    [Fact]
    [Trait("req", "OBX-02")]
    [Trait("kind", "counterexample")]
    public async Task Lose_no_message_or_update_and_report_what_they_stored()
    {
        var seed = Environment.GetEnvironmentVariable(SeedVariable) is { } given
            ? int.Parse(given, CultureInfo.InvariantCulture)
            : Random.Shared.Next();
        try
        {
            await CheckAsync(new Random(seed));
        }
        catch (Exception error)
        {
            throw new InvalidOperationException($"Failed with {SeedVariable}={seed}: {error.Message}", error);
        }
    }

    private static async Task CheckAsync(Random random)
    {
        var runner = new ChainRunner();
        await using var store = await PostgresStores.StartAsync(
            grace: null,
            // Chains lock their rows in any order, and the server would take a second to detect each deadlock.
            configure: options => options.ConnectionString += ";Options=-c deadlock_timeout=20ms",
            clock: new FastTimers(),
            early: runner
        );
        var table = await CountedRows.MakeAsync(store);
        for (var batch = 1; ; batch++)
        {
            await RunAsync([.. Enumerable.Range(0, PlansPerBatch).Select(_ => ChainPlan.Generate(random))], runner, store, table);

            var checker = await ChainChecker.ReadAsync(runner, store);
            var violations = checker.Violations().ToList();
            if (violations.Count > 0)
            {
                Assert.Fail($"{violations.Count} violations, beginning with:\n{string.Join('\n', violations.Take(10))}");
            }

            var coverage = checker.Coverage();
            TestContext.Current.TestOutputHelper!.WriteLine($"{runner.Calls.Count} units of work: {string.Join(", ", coverage)}");
            if (!coverage.ContainsValue(0) || batch == MaxBatches)
            {
                coverage.Where(path => path.Value == 0).Select(path => path.Key).ShouldBeEmpty("The run never reached these paths.");
                return;
            }
        }
    }

    private static async Task RunAsync(ChainPlan[] plans, ChainRunner runner, StoreFixture store, CountedRows table)
    {
        var ct = TestContext.Current.CancellationToken;
        try
        {
            await Parallel.ForEachAsync(
                plans,
                new ParallelOptions { MaxDegreeOfParallelism = Parallelism, CancellationToken = ct },
                async (plan, _) => await runner.RunAsync(plan, store, table).WaitAsync(Deadline, ct)
            );
        }
        catch (TimeoutException error)
        {
            var unfinished = runner.Calls.Where(call => call.Reported is null).Take(10);
            throw new TimeoutException($"These units of work did not finish: {string.Join(", ", unfinished)}.", error);
        }
    }

    /// <summary>Fires timers five times sooner, which shortens the wait for an abandoned reservation.</summary>
    private sealed class FastTimers : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, dueTime > TimeSpan.Zero ? dueTime / 5 : dueTime, period);
    }
}
