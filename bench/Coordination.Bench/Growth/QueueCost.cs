using System.Diagnostics;
using Coordination.Workers;
using Npgsql;

namespace Coordination.Bench.Growth;

/// <summary>What one key's long queue under a concurrency limit costs an idle host, and the runs of another key.</summary>
internal sealed class QueueCost(MeasuredRuns runs, CostMeter meter, NpgsqlDataSource database)
{
    public const string Name = "queue";
    private const int Submitters = 16;
    private const int Samples = 21;

    /// <summary>A whole number of passes of the sweep.</summary>
    private static readonly TimeSpan Idle = TimeSpan.FromSeconds(10);

    public static async Task<string> MeasureAsync(MeasuredRuns runs, CostMeter meter, string connectionString, bool quick)
    {
        await using var database = NpgsqlDataSource.Create(connectionString);
        return await new QueueCost(runs, meter, database).MeasureAsync(quick ? 5_000 : 100_000);
    }

    private async Task<string> MeasureAsync(int length)
    {
        await runs.Admission.SetAsync(AdmissionScope.Key, "growth/*", new() { AtOnce = 1 }, "bench");
        // The holder waits for a message that never comes.
        await AcceptedAsync(await runs.Client.SubmitAsync(MeasuredRuns.OneStep(Chat.Type, 1), new() { FairnessKey = "large" }));
        await FillAsync(10, total: 10);
        await SampleAsync(Samples);
        var (few, fewTimes) = (await meter.MeasureAsync(() => Task.Delay(Idle)), await SampleAsync(Samples));

        var (clock, during) = (Stopwatch.StartNew(), new List<double>());
        var filling = FillAsync(length - 10, total: length);
        while (!filling.IsCompleted)
        {
            await Task.Delay(TimeSpan.FromSeconds(1));
            during.Add((await SampleAsync(1)).Accepted);
        }

        await filling;
        var fillSeconds = clock.Elapsed.TotalSeconds;
        await ScalarAsync("vacuum analyze");
        var (many, manyTimes) = (await meter.MeasureAsync(() => Task.Delay(Idle)), await SampleAsync(Samples));

        var table = new MarkdownTable("", "10 queued>", $"{length:N0} queued>", "ratio>");
        Add($"statements of host and worker in {Idle.TotalSeconds} idle seconds", few.Statements, many.Statements);
        Add("another key's run, median ms", fewTimes.Ended, manyTimes.Ended);
        Add("its acceptance, median ms", fewTimes.Accepted, manyTimes.Accepted);
        Add("its acceptance while the queue is submitted, median ms", fewTimes.Accepted, Median(during));
        Add($"the same, longest of {during.Count}", fewTimes.Accepted, during.Max());
        Add("the check of `--runs` for one more submission, ms", await CheckAsync(10), await CheckAsync(length));
        return $"{table}\n{Submitters} submitters have queued the runs in {fillSeconds:0} s.";

        void Add(string what, double first, double second) => table.Add(what, $"{first:N1}", $"{second:N1}", $"{second / first:N1}");
    }

    private static double Median(IEnumerable<double> values) => values.Order().ElementAt(values.Count() / 2);

    /// <summary>Submits runs of the large key, and waits until its queue has the given length.</summary>
    private async Task FillAsync(int count, int total)
    {
        var (plan, options) = (MeasuredRuns.Chain(1, 10), new SubmitOptions { FairnessKey = "large" });
        await Parallel.ForAsync(
            0,
            count,
            new ParallelOptions { MaxDegreeOfParallelism = Submitters },
            async (_, token) => await runs.Client.SubmitAsync(plan, options, token)
        );
        while (
            (long)(await ScalarAsync("select count(*) from coordination.admission_queue where not started"))! is var queued
            && queued < total
        )
        {
            await Console.Error.WriteLineAsync($"queued: {queued}");
            await Task.Delay(TimeSpan.FromSeconds(2));
        }
    }

    /// <summary>Returns the median milliseconds until a run of another key is accepted, and until it has ended.</summary>
    private async Task<(double Accepted, double Ended)> SampleAsync(int count)
    {
        List<(double Accepted, double Ended)> times = [];
        while (times.Count < count)
        {
            var clock = Stopwatch.StartNew();
            var run = await runs.Client.SubmitAsync(MeasuredRuns.Chain(1, 10), new() { FairnessKey = "small" });
            await AcceptedAsync(run);
            var accepted = clock.Elapsed.TotalMilliseconds;
            await runs.Client.WaitAsync(run, MeasuredRuns.MaxWait);
            times.Add((accepted, clock.Elapsed.TotalMilliseconds));
        }

        return (Median(times.Select(time => time.Accepted)), Median(times.Select(time => time.Ended)));
    }

    private async Task AcceptedAsync(Guid run)
    {
        var clock = Stopwatch.StartNew();
        while (await ScalarAsync($"select 1 from coordination.run where run_id = '{run}'") is null)
            await Task.Delay(TimeSpan.FromMilliseconds(1) + (clock.Elapsed / 50));
    }

    /// <summary>Times the database function that admits a submission, in a bucket that has so many slots.</summary>
    private async Task<double> CheckAsync(int slots)
    {
        await ScalarAsync(
            $"insert into coordination.admission_slot select gen_random_uuid(), 'bench:{slots}', '', now() from generate_series(1, {slots})"
        );
        await ScalarAsync("vacuum analyze coordination.admission_slot");
        List<double> times = [];
        while (times.Count < Samples)
        {
            var clock = Stopwatch.StartNew();
            await ScalarAsync(
                $"select coordination.admission_take(gen_random_uuid(), 'default', 'bench', null, 'bench:{slots}', {slots + Samples}, null, true)"
            );
            times.Add(clock.Elapsed.TotalMilliseconds);
        }

        return Median(times);
    }

    private async Task<object?> ScalarAsync(string sql)
    {
        await using var command = database.CreateCommand(sql);
        command.CommandTimeout = 300;
        return await command.ExecuteScalarAsync();
    }
}
