using System.Diagnostics;

namespace Coordination.TestRun;

/// <summary>Goes through a schedule, phase by phase, and tells what comes of it.</summary>
internal sealed class TestRuns(PartRun run)
{
    /// <summary>How the folders begin of tests that failed and ran again; each has its own.</summary>
    public const string Repeated = "repeated";

    private readonly List<(Part Part, ProjectResult Result)> finished = [];

    /// <param name="phases">One after the other, until one lacks a test that it expects.</param>
    /// <param name="secondChance">Whether a failed test may run again.</param>
    public async Task<Verdict> RunAsync(IEnumerable<Phase> phases, bool secondChance)
    {
        foreach (var phase in phases)
        {
            var before = finished.Count;
            await RunAsync(phase);
            if (phase.MissingFrom(Results.Skip(before)) is { Count: > 0 } missing)
                return new Verdict(Results, []) { Missing = missing };
        }
        return new Verdict(Results, secondChance ? await RepeatAsync() : []);
    }

    private List<ProjectResult> Results => finished.ConvertAll(one => one.Result);

    private async Task RunAsync(Phase phase)
    {
        var clock = Stopwatch.StartNew();
        Log(phase.Name);
        await RunAsync(phase.Parts, phase.AtOnce);
        Log($"{phase.Name}: {clock.Elapsed.TotalSeconds:0} s");
    }

    private async Task RunAsync(IReadOnlyList<Part> parts, int places)
    {
        var running = new Dictionary<Task, int>();
        foreach (var part in parts)
        {
            while (running.Count > 0 && running.Values.Sum() + part.Program.Places > places)
            {
                var ended = await Task.WhenAny(running.Keys);
                running.Remove(ended);
                await ended;
            }
            running[RunAsync(part)] = part.Program.Places;
        }
        await Task.WhenAll(running.Keys);
    }

    private async Task RunAsync(Part part)
    {
        var result = await run.RunAsync(part);
        lock (finished)
        {
            finished.Add((part, result));
            Print(result);
        }
    }

    private async Task<List<FlakyTest>> RepeatAsync()
    {
        var unsteady = new List<FlakyTest>();
        foreach (var (index, (result, test)) in Verdict.WorthRepeating(Results).Index())
        {
            Log($"once more, alone: {test.Name}");
            var part = finished.Find(one => one.Result == result).Part;
            var again = await run.RunAsync(part with { Folder = $"{Repeated}-{index + 1}", Choice = ["-method", test.Method] });
            Print(again);
            if (again.Clears(test))
                unsteady.Add(new FlakyTest(result, test));
        }
        return unsteady;
    }

    private static void Print(ProjectResult result)
    {
        if (result.Tests.Count == 0 && result.Trouble is null)
            return;
        Console.WriteLine(
            $"  {result.Part, -16} {result.Name, -38} {result.Passed, 4} passed, {result.Failed} failed, {result.Skipped} skipped  {result.Seconds, 6:0} s"
        );
        foreach (var test in result.FailedTests)
            Console.WriteLine($"    FAILED {test.Name}\n      {test.Message.ReplaceLineEndings("\n      ")}");
        foreach (var test in result.Tests.Where(test => test.Outcome == "Skip"))
            Console.WriteLine($"    SKIPPED {test.Name}: {test.Message}");
        if (result.Trouble is not null)
            Console.WriteLine($"    FAILED {result.Name}: {result.Trouble}");
    }

    private static void Log(string line) => Console.WriteLine($"{TimeProvider.System.GetLocalNow():HH:mm:ss} {line}");
}
