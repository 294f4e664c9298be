using System.Globalization;
using Coordination.Testing;

namespace Coordination.Bench.Peers;

/// <summary>The load that LLM agents make: many runs in flight, whose steps mostly wait for a model. It measures the time that the engine adds to a step.</summary>
internal static class SlowModels
{
    public const int InFlight = 2_000;

    /// <summary>A worker has at most 1,000 slots for an agent type.</summary>
    private const int Slots = 1_000;

    private static readonly TimeSpan Settle = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(30);

    /// <summary>Returns false, and prints no figures, if rows were lost or duplicated.</summary>
    public static async Task<bool> MeasureAsync(
        RabbitServer rabbit,
        PostgresServer postgres,
        int[] levels,
        TextWriter output,
        CancellationToken ct
    )
    {
        var installation = await Installation.SharedAsync(rabbit, postgres, ct);
        await using var running = await Running.StartAsync(
            installation,
            postgres,
            ct,
            Slots,
            AgentWork.SlowModel,
            workers: InFlight / Slots
        );
        await running.Rows.AddTimesAsync(ct);
        using var load = new Load(running, await postgres.ProcessIdAsync(ct)) { RampUp = SlowModelAgent.AnswerTime * Rows.Steps };
        var table = new MarkdownTable([
            "in flight>",
            "steps a second>",
            "added p50 ms>",
            "added p99 ms>",
            "CPU ms a step>",
            "programs'>",
            "database's>",
            "host MB>",
            "workers MB>",
        ]);
        foreach (var inFlight in levels)
        {
            var from = TimeProvider.System.GetUtcNow() + Settle;
            var measuring = load.MeasureAsync(inFlight, Settle, Window, ct);
            await Task.Delay(Settle + Window, ct);
            var memory = running.Memory();
            var window = await measuring;
            var intervals = await running.Rows.IntervalsAsync(from, from + Window, ct);
            // Runs may end in waves, so the steps are counted by their rows. The first step of a run has no interval.
            var steps = intervals.Length * Rows.Steps / (Rows.Steps - 1.0);
            var runsPerStep = Math.Max(1, window.PerSecond * Window.TotalSeconds) / steps;
            string Added(double share) => Format(Percentile.Of(intervals, share) - SlowModelAgent.AnswerTime.TotalMilliseconds, "0");
            table.Add(
                $"{inFlight}",
                Format(steps / Window.TotalSeconds, "0"),
                Added(0.5),
                Added(0.99),
                Format(window.CpuMs * runsPerStep, "0.0"),
                Format(window.ProgramMs * runsPerStep, "0.0"),
                Format(window.DatabaseMs * runsPerStep, "0.0"),
                $"{memory[0] >> 20}",
                $"{memory[1..].Sum() >> 20}"
            );
            Console.Error.WriteLine($"{inFlight} in flight: {Added(0.5)} ms added to a step");
        }
        if (!await load.IsWholeAsync("coordination", ct))
            return false;
        await output.WriteLineAsync($"\n{table}", CancellationToken.None);
        return true;
    }

    private static string Format(double value, string format) => value.ToString(format, CultureInfo.InvariantCulture);
}
