using System.Diagnostics;
using Coordination.Workers;

namespace Coordination.Bench.Day;

/// <summary>What is measured, each on a fleet of its own.</summary>
internal static class Day
{
    public const string Text = """
        away     10,000 runs whose agents come back after all their time-outs together
        ended    1,000 runs that end while their agent is away, and the rate of their neighbours when it is back
        burst    for a minute ten times the work that the workers can do, then until all is done; cancels meanwhile
        stopped  the rate of runs whose calls are admitted, while a stop refuses as many others of the same process
        """;

    public static readonly IReadOnlyDictionary<string, Func<Fleet, Task<string>>> All = new Dictionary<string, Func<Fleet, Task<string>>>
    {
        ["away"] = AwayAsync,
        ["ended"] = EndedAsync,
        ["burst"] = BurstAsync,
        ["stopped"] = StoppedAsync,
    };

    private static readonly TimeSpan Short = TimeSpan.FromSeconds(10);

    private static async Task<string> AwayAsync(Fleet fleet)
    {
        const int runs = 10_000;
        await fleet.WorkAsync("payer", 64);
        await fleet.SubmitAsync(1_000, "payer", 0, Short);
        await fleet.UntilAsync("status = 'completed'", 1_000);
        var began = Stopwatch.GetTimestamp();
        await fleet.SubmitAsync(runs / 2, "payer", 0, Short);
        await fleet.UntilAsync("status = 'completed'", 1_000 + (runs / 2));
        var usual = runs / 2 / Stopwatch.GetElapsedTime(began).TotalSeconds;

        await fleet.LeaveAsync("payer");
        began = Stopwatch.GetTimestamp();
        await fleet.SubmitAsync(runs, "payer", 0, Short);
        // Three attempts of ten seconds, each with half a minute in the queue, and their pauses.
        var away = TimeSpan.FromSeconds(130);
        if (away - Stopwatch.GetElapsedTime(began) is var left && left > TimeSpan.Zero)
            await Task.Delay(left);
        var begun = Stopwatch.GetTimestamp();
        await fleet.WorkAsync("payer", 64);
        await fleet.UntilAsync("ended_at IS NOT NULL", 1_000 + (runs / 2) + runs);
        var rate = runs / Stopwatch.GetElapsedTime(begun).TotalSeconds;
        return $"usual {usual:0}/s, after the return {rate:0}/s ({rate / usual:P0}); not completed {await fleet.CountAsync("coord_v1_runs", "status <> 'completed'")}, "
            + $"attempts beyond the first {await fleet.CountAsync("coord_v1_steps", "attempt > 1")}, payments {await fleet.PaidAsync()} of {1_000 + (runs / 2) + runs}";
    }

    private static async Task<string> EndedAsync(Fleet fleet)
    {
        await fleet.WorkAsync("payer", 32);
        await fleet.WorkAsync("neighbour", 32);
        await fleet.LeaveAsync("payer");
        var cancelled = await fleet.SubmitAsync(500, "payer", 0, Short);
        await fleet.SubmitAsync(500, "payer", 0, Short, deadline: TimeSpan.FromSeconds(10));
        await fleet.UntilAsync("status <> 'accepted'", 1_000);
        await Parallel.ForEachAsync(cancelled, async (run, token) => await fleet.Runs.CancelAsync(run, "bench", cancellationToken: token));
        await fleet.UntilAsync("status IN ('cancelled', 'expired')", 1_000);

        async Task<double> NeighboursAsync()
        {
            var before = await fleet.CountAsync("coord_v1_runs", "status = 'completed'");
            var began = Stopwatch.GetTimestamp();
            await fleet.SubmitAsync(3_000, "neighbour", 0, Short);
            await fleet.UntilAsync("status = 'completed'", before + 3_000);
            return 3_000 / Stopwatch.GetElapsedTime(began).TotalSeconds;
        }

        await NeighboursAsync();
        var alone = await NeighboursAsync();
        // A process that starts takes its part of the machine: one without orders tells how much.
        await fleet.WorkAsync("idle", 32);
        var starting = await NeighboursAsync();
        await fleet.WorkAsync("payer", 32);
        var beside = await NeighboursAsync();
        var payer = await fleet.SubmitAsync(1, "payer", 0, Short);
        await fleet.Runs.WaitAsync(payer[0], TimeSpan.FromMinutes(1));
        return $"effects after an end {await fleet.PaidAsync($"run_id <> '{payer[0]}'") - 12_000}, in doubt {await fleet.CountAsync("coord_v1_steps", "in_doubt")}; "
            + $"neighbours {alone:0}/s alone, {starting:0}/s beside a worker that starts without orders, {beside:0}/s beside one that refuses them";
    }

    private static async Task<string> BurstAsync(Fleet fleet)
    {
        // 16 places of one and a half seconds: 10 a second, and 100 come in.
        await fleet.WorkAsync("payer", 16);
        var began = Stopwatch.GetTimestamp();
        var asked = new Dictionary<Guid, DateTimeOffset>();
        for (var second = 1; second <= 60; second++)
        {
            await fleet.SubmitAsync(100, "payer", 1_500, Short);
            foreach (var run in await fleet.RunningAsync("payer", 2))
            {
                if (asked.TryAdd(run, TimeProvider.System.GetUtcNow()))
                    await fleet.Runs.CancelAsync(run, "bench");
            }

            if (TimeSpan.FromSeconds(second) - Stopwatch.GetElapsedTime(began) is var left && left > TimeSpan.Zero)
                await Task.Delay(left);
        }

        await fleet.UntilAsync("ended_at IS NOT NULL", 60 * 100);
        var stopped = await fleet.StoppedAsync();
        var late = asked
            .Where(pair => stopped.ContainsKey(pair.Key))
            .Select(pair => (stopped[pair.Key] - pair.Value).TotalMilliseconds)
            .Order()
            .ToList();
        return $"{60 * 100} runs in {Stopwatch.GetElapsedTime(began).TotalSeconds:0} s; failed {await fleet.CountAsync("coord_v1_runs", "status NOT IN ('completed', 'cancelled')")}, "
            + $"in doubt {await fleet.CountAsync("coord_v1_steps", "in_doubt")}, attempts beyond the first {await fleet.CountAsync("coord_v1_steps", "attempt > 1")}; "
            + $"from a cancel to the agent's token p50 {late[late.Count / 2]:0} ms, p95 {late[late.Count * 95 / 100]:0} ms, {late.Count} cancels";
    }

    private static async Task<string> StoppedAsync(Fleet fleet)
    {
        const int runs = 1_000;
        const int rounds = 4;
        // What is refused and what is not share a process, and its commits.
        await fleet.WorkAsync("payer,neighbour", 32);

        async Task<double> NeighboursAsync()
        {
            const string done = "name = 'neighbour' AND status = 'completed'";
            var before = await fleet.CountAsync("coord_v1_runs", done);
            var began = Stopwatch.GetTimestamp();
            await Task.WhenAll(fleet.SubmitAsync(runs, "payer", 0, Short), fleet.SubmitAsync(runs, "neighbour", 0, Short));
            await fleet.UntilAsync(done, before + runs);
            return Stopwatch.GetElapsedTime(began).TotalSeconds;
        }

        async Task AllEndAsync(int times) => await fleet.UntilAsync("status = 'completed'", times * 2L * runs);

        await NeighboursAsync();
        await AllEndAsync(1);
        var (working, stopped, refused) = (0.0, 0.0, 0L);
        for (var round = 1; round <= rounds; round++)
        {
            working += await NeighboursAsync();
            await AllEndAsync(2 * round);
            var stop = await fleet.Stops.StopAsync(StopTarget.Agent("payer"), "bench");
            stopped += await NeighboursAsync();
            refused += await fleet.CountAsync("step_claim", "state = 'open' AND held");
            await fleet.Stops.ResumeAsync(stop.Stop.Id, "bench");
            await AllEndAsync((2 * round) + 1);
        }

        return $"others {rounds * runs / working:0}/s beside calls that are admitted, {rounds * runs / stopped:0}/s beside calls that a stop refuses ({working / stopped:P0}); "
            + $"refused {refused} of {rounds * runs}, not completed {await fleet.CountAsync("coord_v1_runs", "status <> 'completed'")}, "
            + $"payments {await fleet.PaidAsync()} of {((2 * rounds) + 1) * 2 * runs}";
    }
}
