using System.Diagnostics;
using System.Globalization;
using Coordination.Simulation;

// Coordination.Simulation [--seeds FROM-TO] [--bug NAME[,NAME…]] [--seconds LIMIT] [--trace] [--stop]
// One line per violated seed, one summary at the end; exit code 1 when a seed was violated.
// With --bug all, or with several names, each of them is looked for until a seed shows it: one summary per bug.
if (!Pump.UseOneThread())
{
    Console.Error.WriteLine("Start with DOTNET_PROCESSOR_COUNT=1: the order of events depends on it.");
    return 2;
}

string? Option(string name) => args.SkipWhile(a => a != name).Skip(1).FirstOrDefault();

var range = (Option("--seeds") ?? "1-100").Split('-').Select(n => int.Parse(n, CultureInfo.InvariantCulture)).ToArray();
var limit = TimeSpan.FromSeconds(double.Parse(Option("--seconds") ?? "3600", CultureInfo.InvariantCulture));
var trace = args.Contains("--trace") ? (Action<string>)Console.WriteLine : null;

var bugs = Option("--bug") == "all" ? Bugs.All.Keys.ToArray() : Option("--bug")?.Split(',');
if (bugs is { Length: > 1 })
    return bugs.Count(bug => Run(Bugs.Find(bug), bug + ": ", stop: true) > 0) == bugs.Length ? 1 : 0;
return Run(Option("--bug") is { } name ? Bugs.Find(name) : Bug.None, "", args.Contains("--stop")) > 0 ? 1 : 0;

int Run(Bug bug, string about, bool stop)
{
    using var laboratory = new Laboratory(bug, trace);
    var watch = Stopwatch.StartNew();
    var (seeds, violated, hash) = (0, 0, 0UL);
    for (var seed = range[0]; seed <= range[^1] && watch.Elapsed < limit && !(stop && violated > 0); seed++)
    {
        var result = laboratory.Run(seed);
        seeds++;
        hash = (hash * 31) + result.Hash;
        if (result.Violations.Count > 0)
        {
            violated++;
            Console.WriteLine($"seed {seed} violated: {string.Join(" | ", result.Violations)} [{result.Scenario}]");
        }
    }
    Console.WriteLine($"{about}seeds {seeds} violated {violated} hash {hash:x16} seconds {watch.Elapsed.TotalSeconds:0.0}");
    return violated;
}
