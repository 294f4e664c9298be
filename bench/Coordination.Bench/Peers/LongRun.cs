using System.Globalization;
using Coordination.Testing;

namespace Coordination.Bench.Peers;

/// <summary>A thousand runs at the same time for minutes, host and agent a process each: what either keeps of a run in memory would show.</summary>
internal static class LongRun
{
    private const int InFlight = 1_000;

    /// <summary>False where rows were lost or doubled: then there are no figures.</summary>
    public static async Task<bool> MeasureAsync(
        RabbitServer rabbit,
        PostgresServer postgres,
        TimeSpan time,
        TextWriter output,
        CancellationToken ct
    )
    {
        await using var running = await Running.StartAsync(await Installation.SharedAsync(rabbit, postgres, ct), postgres, ct);
        using var load = new Load(running, database: null);
        var table = new MarkdownTable(["minute>", "runs a second>", "p50 ms>", "host MB>", "agent MB>"]);
        for (var minute = 1; minute <= time.TotalMinutes; minute++)
        {
            var window = await load.MeasureAsync(InFlight, TimeSpan.Zero, TimeSpan.FromMinutes(1), ct);
            var memory = running.Memory();
            var (host, agent) = (memory[0] / 1_048_576, memory[1] / 1_048_576);
            Console.Error.WriteLine($"minute {minute}: {window.PerSecond:0} runs a second, host {host} MB, agent {agent} MB");
            table.Add(
                $"{minute}",
                window.PerSecond.ToString("0", CultureInfo.InvariantCulture),
                window.P50.ToString("0", CultureInfo.InvariantCulture),
                $"{host}",
                $"{agent}"
            );
        }
        if (!await load.IsWholeAsync("coordination", ct))
            return false;
        await output.WriteLineAsync($"{InFlight} in flight, {load.Sent} runs:\n\n{table}", CancellationToken.None);
        return true;
    }
}
