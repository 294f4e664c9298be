namespace Coordination.Bench.Workloads;

/// <summary>CPU seconds from one question to the next, early and late in one run that saves a checkpoint at each summary.</summary>
internal sealed record Resumption(double Early, double Late)
{
    public const int EarlyCall = 30;

    /// <summary>Two periods between summaries, so that both places average over all distances from a checkpoint.</summary>
    private const int Repeats = 20;

    private const int ResultBytes = 200;

    /// <summary>About ten results.</summary>
    private const int ContextTokens = 535;

    /// <exception cref="InvalidOperationException">The run failed, or was not suspended at each question.</exception>
    public static async Task<Resumption> MeasureAsync(Contestant contestant, int lateCall, CancellationToken ct)
    {
        int[] patches = [.. Enumerable.Range(EarlyCall, Repeats + 1), .. Enumerable.Range(lateCall, Repeats + 1)];
        var task = new Script(patches[^1], patches, ResultBytes, ResultBytes).ToJson();
        var job = new Coding(task, ContextTokens, Approves: true, KeepsSummaries: true, KeepsEvery: 0);
        List<double> cpu = [];
        var starts = await contestant.Caller.CodeAsync(job, () => cpu.Add(contestant.CpuSeconds()), ct);
        if (cpu.Count != patches.Length || starts != patches.Length + 1)
            throw new InvalidOperationException($"For {patches.Length} approvals, the agent asked {cpu.Count} times and started {starts}.");
        return new Resumption((cpu[Repeats] - cpu[0]) / Repeats, (cpu[^1] - cpu[Repeats + 1]) / Repeats);
    }
}
