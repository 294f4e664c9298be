using System.Globalization;
using Coordination.Testing;

namespace Coordination.Bench.Peers;

/// <summary>Five steps in a row that survive a crash, each of which inserts a row: ours and others', called over HTTP, one after the other in each round.</summary>
internal static class Comparison
{
    /// <summary>False where rows were lost or doubled: then there are no figures.</summary>
    public static async Task<bool> MeasureAsync(
        RabbitServer rabbit,
        PostgresServer postgres,
        Options options,
        TextWriter output,
        CancellationToken ct
    )
    {
        var others = Path.Combine(AppContext.BaseDirectory, "others");
        var names = options.Names;
        var database = await postgres.ProcessIdAsync(ct);
        string? filled = null;
        var windows = new List<Measured>();
        for (var round = 0; round < options.Rounds; round++)
        {
            // Each round begins with another one, so that none always runs on a warmer or quieter machine.
            foreach (var name in names.Skip(round % names.Length).Concat(names.Take(round % names.Length)))
            {
                var contender = Contender.All.Single(one => one.Name == name);
                var isFirst = contender.HasStored && filled is null;
                if (isFirst)
                    filled = await postgres.NewDatabaseAsync(ct: ct);
                await using var running = await Running.StartAsync(
                    contender,
                    rabbit,
                    postgres,
                    others,
                    contender.HasStored ? filled : null,
                    ct
                );
                using var load = new Load(running, database);
                await load.WarmUpAsync(ct);
                if (isFirst)
                    await StoredRuns.FillAsync(filled!, options.Stored, Console.Error.WriteLine, ct);
                foreach (var inFlight in options.InFlight)
                {
                    var window = await load.MeasureAsync(inFlight, TimeSpan.FromSeconds(0.5), options.Window, ct);
                    var images = await running.Rows.ShareOfImagesAsync(window.Log.From, window.Log.To, ct);
                    windows.Add(new Measured(name, inFlight, round, window, window.LogBytes * (1 - images)));
                    Console.Error.WriteLine(
                        $"round {round + 1}: {name}, {inFlight} in flight: {window.PerSecond:0} a second, p50 {window.P50:0} ms, CPU {window.ProgramMs:0.0} + {window.DatabaseMs:0.0} ms"
                    );
                }
                if (!await load.IsWholeAsync(name, ct))
                    return false;
            }
        }

        Print(windows, options, output);
        return true;
    }

    private static void Print(List<Measured> windows, Options options, TextWriter output)
    {
        foreach (var inFlight in options.InFlight)
        {
            var table = new MarkdownTable([
                "contender",
                "runs a second>",
                "to Restate's calls>",
                "to its single handler>",
                "to DBOS>",
                "p50 ms>",
                "to Restate's calls>",
                "p95 ms>",
                "p99 ms>",
                "CPU ms>",
                "program's>",
                "database's>",
                "commits>",
                "log kB>",
                "without images>",
            ]);
            foreach (var name in options.Names)
            {
                var own = windows.Where(one => one.Name == name && one.InFlight == inFlight).ToList();
                // Compared round by round: what a machine does to one it does to the others.
                string Ratio(Func<Window, double> value, string baseline = Contender.Baseline) =>
                    options.Names.Contains(baseline, StringComparer.Ordinal)
                        ? Percentile
                            .Median(own.Select(one => value(one.Window) / value(Baseline(baseline, one.Round, inFlight))))
                            .ToString("0.00", CultureInfo.InvariantCulture)
                        : "-";
                var lean = own.Select(one => one.LogBytesWithoutImages / 1024).Where(double.IsFinite).ToList();
                string Median(Func<Window, double> value, string format) =>
                    Percentile.Median(own.Select(one => value(one.Window))).ToString(format, CultureInfo.InvariantCulture);
                table.Add(
                    name,
                    Median(window => window.PerSecond, "0"),
                    Ratio(window => window.PerSecond),
                    Ratio(window => window.PerSecond, Contender.SingleHandler),
                    Ratio(window => window.PerSecond, Contender.Dbos),
                    Median(window => window.P50, "0"),
                    Ratio(window => window.P50),
                    Median(window => window.P95, "0"),
                    Median(window => window.P99, "0"),
                    Median(window => window.CpuMs, "0.0"),
                    Median(window => window.ProgramMs, "0.0"),
                    Median(window => window.DatabaseMs, "0.0"),
                    Median(window => window.Commits, "0.0"),
                    Median(window => window.LogBytes / 1024, "0.0"),
                    lean.Count == 0 ? "-" : Percentile.Median(lean).ToString("0.0", CultureInfo.InvariantCulture)
                );
            }
            output.WriteLine($"\n{inFlight} in flight, {options.Rounds} rounds:\n\n{table}");
        }

        Window Baseline(string name, int round, int inFlight) =>
            windows.First(one => one.Name == name && one.Round == round && one.InFlight == inFlight).Window;
    }

    private sealed record Measured(string Name, int InFlight, int Round, Window Window, double LogBytesWithoutImages);
}
