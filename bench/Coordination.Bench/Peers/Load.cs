using System.Diagnostics;

namespace Coordination.Bench.Peers;

/// <summary>Callers over HTTP, each of whom calls again as soon as it has its result.</summary>
internal sealed class Load(Running contender, int? database) : IDisposable
{
    public static readonly string Text = new('x', 300);
    private const double IdleCpuSeconds = 0.08;
    private readonly HttpClient http = new(new SocketsHttpHandler { MaxConnectionsPerServer = SlowModels.InFlight })
    {
        Timeout = TimeSpan.FromMinutes(6),
    };

    /// <summary>The callers start evenly within this time, so that their runs are not in step.</summary>
    public TimeSpan RampUp { get; init; }

    public int Sent { get; private set; }

    /// <summary>Calls until the JIT compiler knows the hot methods, and pauses until it has compiled them. Under load it gets too little processor time for that.</summary>
    public async Task WarmUpAsync(CancellationToken ct)
    {
        for (var part = 0; part < 2; part++)
        {
            await MeasureAsync(64, TimeSpan.FromSeconds(4), TimeSpan.Zero, ct);
            for (var (pauses, used) = (0, double.MaxValue); pauses < 24 && used > IdleCpuSeconds; pauses++)
            {
                var before = contender.CpuSeconds();
                await Task.Delay(TimeSpan.FromMilliseconds(250), ct);
                used = contender.CpuSeconds() - before;
            }
        }
    }

    /// <summary>
    /// Calls for a while before and in a window. Latencies are those of the runs that end in it. For the rate and the costs, each run counts with the share of
    /// its duration that lies in the window, because runs tend to end in waves.
    /// </summary>
    public async Task<Window> MeasureAsync(int inFlight, TimeSpan settle, TimeSpan window, CancellationToken ct)
    {
        var (runs, ending) = (new List<(long Start, long End)>(), false);
        var callers = Enumerable.Range(0, inFlight).Select(CallAsync).ToArray();
        await Task.Delay(settle, ct);
        var (commits, log) = await contender.Rows.CountersAsync(ct);
        var busy = Machine.Busy();
        var (program, server) = (contender.CpuSeconds(), ProcessTree.CpuSeconds(database) ?? double.NaN);
        var from = Stopwatch.GetTimestamp();
        await Task.Delay(window, ct);
        var to = Stopwatch.GetTimestamp();
        var processors = Machine.Busy() - busy;
        (program, server) = (contender.CpuSeconds() - program, (ProcessTree.CpuSeconds(database) ?? double.NaN) - server);
        var (commitsAfter, logAfter) = await contender.Rows.CountersAsync(ct);
        Volatile.Write(ref ending, true);
        await Task.WhenAll(callers);
        double[] sorted =
        [
            .. runs.Where(run => run.End >= from && run.End <= to)
                .Select(run => Stopwatch.GetElapsedTime(run.Start, run.End).TotalMilliseconds)
                .Order(),
        ];
        var done = runs.Sum(run => Math.Max(0.0, Math.Min(run.End, to) - Math.Max(run.Start, from)) / (run.End - run.Start));
        var count = Math.Max(1, done);
        return new Window(
            done / Stopwatch.GetElapsedTime(from, to).TotalSeconds,
            Percentile.Of(sorted, 0.5),
            Percentile.Of(sorted, 0.95),
            Percentile.Of(sorted, 0.99),
            processors * 1_000 / count,
            program * 1_000 / count,
            server * 1_000 / count,
            (commitsAfter - commits) / count,
            (logAfter - log) / count,
            (log, logAfter)
        );

        async Task CallAsync(int caller)
        {
            await Task.Delay(RampUp * caller / inFlight, ct);
            while (!Volatile.Read(ref ending))
            {
                var started = Stopwatch.GetTimestamp();
                await RunOnceAsync(ct);
                lock (runs)
                {
                    Sent++;
                    runs.Add((started, Stopwatch.GetTimestamp()));
                }
            }
        }
    }

    /// <summary>Starts a run, and returns the response that has its result.</summary>
    public async Task<string> RunOnceAsync(CancellationToken ct)
    {
        var work = new Work(Guid.CreateVersion7(), Text);
        using var request = new HttpRequestMessage(HttpMethod.Post, contender.Address);
        request.Content = contender.Token is null ? JsonContent.Create(work) : JsonContent.Create(new { input = work });
        if (contender.Token is { } token)
        {
            request.Headers.Authorization = new("Bearer", token);
            request.Headers.Add("Idempotency-Key", $"{work.Key}");
        }
        using var answer = await http.SendAsync(request, ct);
        var body = await answer.Content.ReadAsStringAsync(ct);
        var isCompleted = contender.Token is null || body.Contains("\"status\":\"completed\"", StringComparison.Ordinal);
        return answer.IsSuccessStatusCode && isCompleted
            ? body
            : throw new InvalidOperationException($"HTTP {answer.StatusCode:D}: {body}");
    }

    /// <summary>Whether every run has made each of its rows, and made it once; says so where not.</summary>
    public async Task<bool> IsWholeAsync(string name, CancellationToken ct)
    {
        var (all, different) = await contender.Rows.CountAsync(ct);
        if (all == different && different == (long)Sent * Rows.Steps)
            return true;
        Console.Error.WriteLine($"VOID: {name} made {all} rows, {different} different ones, for {Sent} runs.");
        return false;
    }

    public void Dispose() => http.Dispose();
}

/// <summary>What one window showed; all but the rate and the latencies for each run.</summary>
/// <param name="PerSecond">Runs a second.</param>
/// <param name="P50">Milliseconds, as are the next two.</param>
/// <param name="P95">One in twenty took longer.</param>
/// <param name="P99">One in a hundred took longer.</param>
/// <param name="CpuMs">Of the whole machine, the callers' own work among it.</param>
/// <param name="ProgramMs">Of that the contender's processes.</param>
/// <param name="DatabaseMs">Of that PostgreSQL's processes.</param>
/// <param name="Commits">Transactions that wrote something.</param>
/// <param name="LogBytes">Growth of PostgreSQL's write-ahead log.</param>
/// <param name="Log">Where in that log the window lies.</param>
internal sealed record Window(
    double PerSecond,
    double P50,
    double P95,
    double P99,
    double CpuMs,
    double ProgramMs,
    double DatabaseMs,
    double Commits,
    double LogBytes,
    (long From, long To) Log
);

internal static class Machine
{
    /// <summary>Seconds that the machine's processors have worked.</summary>
    public static double Busy()
    {
        var times = File.ReadLines("/proc/stat")
            .First()
            .Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Skip(1)
            .Select(long.Parse)
            .ToArray();
        return (times.Take(8).Sum() - times[3] - times[4]) / 100.0;
    }
}
