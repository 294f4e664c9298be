using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Coordination.Bench.Peers;

/// <summary>
/// How late a program that has only the database hears that its run is over. Counted from the last entry of the run's history, whose time the database takes within
/// the run's last transaction. The run's <c>ended_at</c> would not do: it is the host's estimate of the database's clock, which may lag. Database and client must have one clock.
/// </summary>
internal static class Waiting
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(10);
    private static readonly Crowd[] Crowds = [new(1, Idle: 0), new(1, Idle: 1_000), new(8, Idle: 0), new(64, Idle: 0)];

    /// <summary>False where the pooler has ended: then there are no figures.</summary>
    public static async Task<bool> MeasureAsync(
        RabbitServer rabbit,
        PostgresServer postgres,
        int rounds,
        TimeSpan window,
        TextWriter output,
        CancellationToken ct
    )
    {
        var installation = await Installation.SharedAsync(rabbit, postgres, ct);
        var database = installation.Host.Database;
        await using var running = await Running.StartAsync(installation, postgres, ct);
        await using var pooler = await Pooler.StartAsync(database, ct);
        await using var direct = new ServiceCollection().AddCoordinationClient(database).BuildServiceProvider();
        await using var pooled = new ServiceCollection().AddCoordinationClient(pooler.ConnectionString).BuildServiceProvider();
        Way[] ways = [new("direct", direct.GetRequiredService<RunClient>()), new("PgBouncer", pooled.GetRequiredService<RunClient>())];
        var delays = new List<(Crowd Crowd, Way Way, double Milliseconds)>();
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, pooler.Ended);
        try
        {
            Console.Error.WriteLine("warming up");
            foreach (var way in ways)
                await HearAsync(way.Runs, Crowds[^1], WarmUp, either.Token);
            for (var round = 1; round <= rounds; round++)
            {
                Console.Error.WriteLine($"round {round} of {rounds}");
                // Neither way is always the first.
                foreach (var (crowd, way) in Cases(round % 2 == 1 ? ways : ways.Reverse()))
                {
                    var heard = await HearAsync(way.Runs, crowd, window, either.Token);
                    delays.AddRange((await DelaysAsync(database, heard, ct)).Select(delay => (crowd, way, delay)));
                }
            }
        }
        catch (Exception) when (pooler.Ended.IsCancellationRequested && !ct.IsCancellationRequested)
        {
            Console.Error.WriteLine("VOID: PgBouncer has ended.");
            return false;
        }

        var table = new MarkdownTable([
            "connection",
            "in flight>",
            "other waits>",
            "runs>",
            "p50 ms>",
            "p95 ms>",
            "p99 ms>",
            "longest ms>",
        ]);
        foreach (var (crowd, way) in Cases(ways))
        {
            double[] sorted = [.. delays.Where(one => one.Crowd == crowd && one.Way == way).Select(one => one.Milliseconds).Order()];
            string At(double share) => Percentile.Of(sorted, share).ToString("0", CultureInfo.InvariantCulture);
            table.Add(way.Name, $"{crowd.InFlight}", $"{crowd.Idle}", $"{sorted.Length}", At(0.5), At(0.95), At(0.99), At(1));
        }
        await output.WriteLineAsync($"\nFrom a run's end until its client knows:\n\n{table}", CancellationToken.None);
        return true;
    }

    private static IEnumerable<(Crowd Crowd, Way Way)> Cases(IEnumerable<Way> ways) =>
        Crowds.SelectMany(crowd => ways.Select(way => (crowd, way)));

    /// <summary>Submits runs and waits for them; returns when the client heard of each.</summary>
    private static async Task<IReadOnlyDictionary<Guid, DateTime>> HearAsync(
        RunClient runs,
        Crowd crowd,
        TimeSpan window,
        CancellationToken ct
    )
    {
        var heard = new ConcurrentDictionary<Guid, DateTime>();
        using var over = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Task[] idle = [.. Enumerable.Range(0, crowd.Idle).Select(_ => runs.WaitAsync(Guid.NewGuid(), window + MaxWait, over.Token))];
        var clock = Stopwatch.StartNew();
        await Task.WhenAll(Enumerable.Range(0, crowd.InFlight).Select(_ => CallAsync()));
        if (Array.Find(idle, wait => wait.IsCompleted) is { } early)
            throw new InvalidOperationException("A wait that should have lasted has ended.", early.Exception);
        await over.CancelAsync();
        await Task.WhenAll(idle).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return heard;

        async Task CallAsync()
        {
            while (clock.Elapsed < window)
            {
                var run = await runs.SubmitAsync(OurProgram.FiveStepsInARow(Load.Text), cancellationToken: ct);
                var end = await runs.WaitAsync(run, MaxWait, ct);
                heard[run] =
                    end.Status == "completed"
                        ? TimeProvider.System.GetUtcNow().UtcDateTime
                        : throw new InvalidOperationException($"Run {run} is {end.Status}.");
            }
        }
    }

    private static async Task<List<double>> DelaysAsync(string database, IReadOnlyDictionary<Guid, DateTime> heard, CancellationToken ct)
    {
        await using var source = NpgsqlDataSource.Create(database);
        await using var command = source.CreateCommand(
            "select run_id, max(at) from coordination.coord_v1_history where run_id = any($1) group by run_id"
        );
        command.Parameters.AddWithValue(heard.Keys.ToArray());
        await using var reader = await command.ExecuteReaderAsync(ct);
        var delays = new List<double>();
        while (await reader.ReadAsync(ct))
            delays.Add((heard[reader.GetGuid(0)] - reader.GetDateTime(1)).TotalMilliseconds);
        return delays.Count == heard.Count && delays.All(delay => delay >= 0)
            ? delays
            : throw new InvalidOperationException("A run has no history, or the database's clock is ahead of this one.");
    }

    private sealed record Way(string Name, RunClient Runs);

    /// <param name="InFlight">Callers, each of whom submits again as soon as it has its result.</param>
    /// <param name="Idle">Further waits of the same client, for runs that do not end meanwhile.</param>
    private sealed record Crowd(int InFlight, int Idle);
}
