using System.Globalization;
using Coordination.Bench.Measuring;
using Coordination.Bench.Report;
using Coordination.Peers;
using Coordination.Testing;

// Five steps in a row that survive a crash, each of which inserts a row: ours and others', called over HTTP, one after the other in each round.
const string Usage = """
    usage: bench/peers.sh [--rounds N] [--seconds N] [--in-flight a,b] [--contenders a,b] [--stored N]
           bench/peers.sh --minutes N
           bench/peers.sh teams|waiting [--rounds N] [--seconds N]

      --rounds N      each measures every contender once (default 5)
      --seconds N     length of a window (default 8)
      --in-flight     callers at the same time (default 1,64,256)
      --contenders    of coordination, coordination-effect, coordination-model, restate-calls, restate-inside, dbos (default: all)
      --stored N      measures coordination-stored, too: with N finished runs in its database
      --minutes N     instead of all that: 1,000 runs of ours at the same time for so long, and the memory of host and agent
      teams           instead: runs of ours whose agent has a team's own logins, beside those that all agents share
      waiting         instead: how late a client without a broker hears that its run is over; needs pgbouncer

    Others' packages come from npm and need Node.js 20.19 or later; the last three do not. Servers are started for the run and removed after it.
    """;

using var ending = new CancellationTokenSource();
Console.CancelKeyPress += (_, e) =>
{
    e.Cancel = !ending.IsCancellationRequested;
    ending.Cancel();
};
if (args is [OurProgram.Argument])
    return await OurProgram.RunAsync(ending.Token);

var (rounds, seconds, levels, stored, minutes) = (5, 8, new[] { 1, 64, 256 }, 0, 0);
var names = Contender.All.Where(one => !one.HasStored).Select(one => one.Name).ToArray();
var subject = args is ["teams" or "waiting", ..] ? args[0] : null;
for (var i = subject is null ? 0 : 1; i < args.Length; i += 2)
{
    var value = i + 1 < args.Length ? args[i + 1] : "";
    var isGood = args[i] switch
    {
        "--rounds" => int.TryParse(value, out rounds) && rounds > 0,
        "--seconds" => int.TryParse(value, out seconds) && seconds > 0,
        _ when subject is not null => false,
        "--stored" => int.TryParse(value, out stored) && stored > 0,
        "--minutes" => int.TryParse(value, out minutes) && minutes > 0,
        "--in-flight" => Numbers(value, out levels),
        "--contenders" => (names = value.Split(',')).All(name => Contender.All.Any(one => one.Name == name)),
        _ => false,
    };
    if (!isGood)
    {
        Console.Error.WriteLine(Usage);
        return args[i] == "--help" ? 0 : 2;
    }
}
if (subject == "waiting" && Pooler.Program is null)
{
    Console.Error.WriteLine("waiting needs PgBouncer, which is not installed: apt-get install pgbouncer");
    return 2;
}

var others = Path.Combine(AppContext.BaseDirectory, "others");
var output = Console.Out;
Console.SetOut(Console.Error);
await using var rabbit = await TestServers.StartDedicatedRabbitAsync(ending.Token, hostNetwork: true);
await using var postgres = await TestServers.StartDedicatedPostgresAsync(ending.Token, durable: true, hostNetwork: true);
if (subject == "teams")
    return await TeamCost.MeasureAsync(rabbit, postgres, rounds, TimeSpan.FromSeconds(seconds), output, ending.Token) ? 0 : 1;
if (subject == "waiting")
{
    await Waiting.MeasureAsync(rabbit, postgres, rounds, TimeSpan.FromSeconds(seconds), output, ending.Token);
    return 0;
}
if (minutes > 0)
    return await LongRun.MeasureAsync(rabbit, postgres, TimeSpan.FromMinutes(minutes), output, ending.Token) ? 0 : 1;
if (stored > 0)
    names = [.. names, Contender.Stored.Name];
var database = await postgres.ProcessIdAsync(ending.Token);
string? filled = null;
var windows = new List<(string Name, int InFlight, int Round, Window Window)>();
for (var round = 0; round < rounds; round++)
{
    // Each round begins with another one, so that none always runs on a warmer or quieter machine.
    foreach (var name in names.Skip(round % names.Length).Concat(names.Take(round % names.Length)))
    {
        var contender = Contender.All.Single(one => one.Name == name);
        var isFirst = contender.HasStored && filled is null;
        if (isFirst)
            filled = await postgres.NewDatabaseAsync(ct: ending.Token);
        await using var running = await Running.StartAsync(
            contender,
            rabbit,
            postgres,
            others,
            contender.HasStored ? filled : null,
            ending.Token
        );
        using var load = new Load(running, database);
        await load.WarmUpAsync(ending.Token);
        if (isFirst)
            await StoredRuns.FillAsync(filled!, stored, Console.Error.WriteLine, ending.Token);
        foreach (var inFlight in levels)
        {
            var window = await load.MeasureAsync(inFlight, TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(seconds), ending.Token);
            windows.Add((name, inFlight, round, window));
            Console.Error.WriteLine(
                $"round {round + 1}: {name}, {inFlight} in flight: {window.PerSecond:0} a second, p50 {window.P50:0} ms, CPU {window.ProgramMs:0.0} + {window.DatabaseMs:0.0} ms"
            );
        }
        if (!await load.IsWholeAsync(name, ending.Token))
            return 1;
    }
}

foreach (var inFlight in levels)
{
    var table = new MarkdownTable([
        "contender",
        "runs a second>",
        "ours, times as many>",
        "p50 ms>",
        "p95 ms>",
        "p99 ms>",
        "CPU ms>",
        "program's>",
        "database's>",
        "commits>",
        "log kB>",
    ]);
    foreach (var name in names)
    {
        var own = windows.Where(one => one.Name == name && one.InFlight == inFlight).ToList();
        // Compared round by round: what a machine does to one it does to the others.
        var ratios = own.Select(one => Ours(one.Round, inFlight) / one.Window.PerSecond).Where(double.IsFinite).ToList();
        string Median(Func<Window, double> value, string format) =>
            Percentile.Median(own.Select(one => value(one.Window))).ToString(format, CultureInfo.InvariantCulture);
        table.Add(
            name,
            Median(window => window.PerSecond, "0"),
            ratios.Count == 0 ? "-" : Percentile.Median(ratios).ToString("0.00", CultureInfo.InvariantCulture),
            Median(window => window.P50, "0"),
            Median(window => window.P95, "0"),
            Median(window => window.P99, "0"),
            Median(window => window.CpuMs, "0.0"),
            Median(window => window.ProgramMs, "0.0"),
            Median(window => window.DatabaseMs, "0.0"),
            Median(window => window.Commits, "0.0"),
            Median(window => window.LogBytes / 1024, "0.0")
        );
    }
    output.WriteLine($"\n{inFlight} in flight, {rounds} rounds:\n\n{table}");
}
return 0;

double Ours(int round, int inFlight) =>
    windows.Find(one => one.Name == "coordination" && one.Round == round && one.InFlight == inFlight).Window?.PerSecond ?? double.NaN;

static bool Numbers(string text, out int[] numbers)
{
    numbers = [.. text.Split(',').Select(part => int.TryParse(part, out var number) ? number : 0)];
    return numbers.All(number => number is > 0 and <= 1_000);
}
