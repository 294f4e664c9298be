using Coordination.Testing;

namespace Coordination.Bench.Growth;

/// <summary>How the cost of one run grows with its size.</summary>
internal static class GrowthCommand
{
    private const string Quick = "--quick";

    private static IEnumerable<string> Names => RunShape.All.Select(shape => shape.Name).Prepend(FixedCost.Name).Append(QueueCost.Name);

    private static string Usage =>
        $"""
            usage: bench/run.sh growth [{Quick}] [SHAPE...]

              {Quick}   small sizes, which take under a minute
              SHAPE     of {string.Join(", ", Names)} (default: all but {QueueCost.Name})
            """;

    public static async Task<int> RunAsync(string[] args)
    {
        var names = args.Where(argument => argument != Quick).ToArray();
        if (names.Except(Names).Any())
        {
            Console.WriteLine(Usage);
            return args.Contains("--help") ? 0 : 2;
        }

        var output = Console.Out;
        Console.SetOut(Console.Error);
        Environment.SetEnvironmentVariable(PostgresServer.CountStatements, "yes");
        await using var rabbit = await TestServers.StartDedicatedRabbitAsync(CancellationToken.None, hostNetwork: true);
        await using var postgres = await TestServers.StartDedicatedPostgresAsync(CancellationToken.None, durable: true, hostNetwork: true);
        await using var meter = await CostMeter.OpenAsync(postgres.ConnectionString);
        var database = await postgres.NewDatabaseAsync();
        await using var runs = await MeasuredRuns.StartAsync(rabbit.Amqp, database, meter);
        if (names.Length == 0 || names.Contains(FixedCost.Name))
            await output.WriteLineAsync(await FixedCost.MeasureAsync(runs, meter, database, args.Contains(Quick)));

        var table = new MarkdownTable("shape", "size>", "x>", "log kB>", "x>", "statements>", "x>", "allocated MB>", "x>", "CPU s>", "x>");
        foreach (var shape in RunShape.All.Where(shape => names.Length == 0 || names.Contains(shape.Name)))
        {
            // The first run of a shape compiles its code and prepares its statements.
            await shape.MeasureAsync(runs, 1);
            (int Size, Cost Cost)? previous = null;
            foreach (var size in args.Contains(Quick) ? shape.QuickSizes : shape.Sizes)
            {
                await Console.Error.WriteLineAsync($"{shape.Name}: {size}");
                var cost = await shape.MeasureAsync(runs, size);
                table.Add(
                    previous is null ? shape.What : "",
                    $"{size:N0}",
                    Times(size, previous?.Size),
                    $"{cost.LogBytes / 1e3:N0}",
                    Times(cost.LogBytes, previous?.Cost.LogBytes),
                    $"{cost.Statements:N0}",
                    Times(cost.Statements, previous?.Cost.Statements),
                    $"{cost.AllocatedBytes / 1e6:N1}",
                    Times(cost.AllocatedBytes, previous?.Cost.AllocatedBytes),
                    $"{cost.CpuSeconds:N2}",
                    Times(cost.CpuSeconds, previous?.Cost.CpuSeconds)
                );
                previous = (size, cost);
            }
        }

        if (!table.IsEmpty)
            await output.WriteLineAsync($"{table}\nx is the ratio to the row above.");
        // Its runs stay queued, so it comes last.
        if (names.Contains(QueueCost.Name))
            await output.WriteLineAsync(await QueueCost.MeasureAsync(runs, meter, database, args.Contains(Quick)));
        return 0;
    }

    private static string Times(double value, double? previous) => previous > 0 ? $"{value / previous:0.0}" : "";
}
