using System.Collections.Concurrent;
using System.Text.Json;

namespace Coordination.Client;

/// <summary>Reads and awaits runs, and resolves their externally stored outputs.</summary>
internal sealed class RunResults(RunQueries queries, TreeWaits waits, BodyStore bodies, TimeProvider time, EndsHere here)
{
    private const long MaxOutputBytes = 64 * 1024 * 1024;
    private static readonly TimeSpan LongestWait = TimeSpan.FromDays(1);
    private static readonly TimeSpan AfterRefusal = TimeSpan.FromMilliseconds(250);

    private readonly RunEnds ends = new(queries, time, here);

    /// <summary>The time of the previous rejection of each resubmitted run. That rejection is not the result of the new submission.</summary>
    private readonly ConcurrentDictionary<Guid, DateTimeOffset> refusedBefore = new();

    public void ForgetRefusal(Guid runId, DateTimeOffset at) => refusedBefore[runId] = at;

    public async Task<RunInfo?> FindAsync(Guid runId, CancellationToken cancellationToken) =>
        await queries.FindAsync(runId, cancellationToken, refusedBefore.TryGetValue(runId, out var before) ? before : null) is { } run
            ? await WholeAsync(await queries.WithActsAsync(run, cancellationToken), cancellationToken)
            : null;

    /// <summary>Waits for the run to end. Returns null on timeout, or if its submission is a dead letter that needs an operator.</summary>
    public async Task<RunInfo?> EndAsync(Guid runId, TimeSpan atMost, CancellationToken cancellationToken)
    {
        try
        {
            return atMost > TimeSpan.Zero && await ends.WaitAsync(runId, atMost, cancellationToken) is { } end
                ? await WholeAsync(end, cancellationToken)
                : null;
        }
        catch (TimeoutException)
        {
            return null;
        }
    }

    public async Task<RunInfo> WaitAsync(Guid runId, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var started = time.GetTimestamp();
        while (true)
        {
            var remaining = timeout - time.GetElapsedTime(started);
            // The shared poll would also report the rejection of an earlier submission, so poll a resubmitted run separately.
            var end = refusedBefore.ContainsKey(runId)
                ? await PauseAsync(Shorter(remaining, AfterRefusal), cancellationToken)
                : await ends.WaitAsync(runId, Shorter(remaining, LongestWait), cancellationToken);
            // Large outputs and standing acts are read by the lookup below, which tolerates a database outage.
            if (end is { Status: RunInfo.Completed, HasReferences: false })
            {
                return end;
            }

            var (run, unavailable) = await PollAsync(runId, cancellationToken);
            if (run is { IsTerminal: true })
            {
                return run;
            }

            if (time.GetElapsedTime(started) >= timeout)
            {
                var reason = run is null ? "" : await waits.SentenceAsync(run.JoinedRunId ?? runId, cancellationToken);
                throw new TimeoutException(
                    $"Run {runId} has not ended after {timeout.TotalSeconds:0.#} s; it is {run?.Status ?? (unavailable is null ? "not known yet, so check that a host is running" : "not known: the database is not responding")}.{reason}",
                    unavailable
                );
            }
        }
    }

    private async Task<RunInfo?> PauseAsync(TimeSpan pause, CancellationToken cancellationToken)
    {
        if (pause > TimeSpan.Zero)
        {
            await Task.Delay(pause, time, cancellationToken);
        }

        return null;
    }

    private static TimeSpan Shorter(TimeSpan a, TimeSpan b) => a < b ? a : b;

    /// <summary>Returns the run or, during a database outage, the error, so that the caller can keep waiting.</summary>
    /// <exception cref="TimeoutException">The run cannot start, because its submission is a dead letter.</exception>
    private async Task<(RunInfo? Run, Exception? Unavailable)> PollAsync(Guid runId, CancellationToken cancellationToken)
    {
        RunInfo? run;
        IReadOnlyList<ParkedSubmission> parked;
        try
        {
            run = await FindAsync(runId, cancellationToken);
            parked = run is null ? await queries.ParkedAsync([runId], cancellationToken) : [];
        }
        catch (Exception error) when (Outage.Is(error))
        {
            return (null, error);
        }

        return parked is [var letter, ..] ? throw letter.ToException() : (run, null);
    }

    /// <summary>Resolves the run's stored outputs, the smallest first, up to the size limit. The rest are omitted.</summary>
    public async Task<RunInfo> WholeAsync(RunInfo run, CancellationToken cancellationToken)
    {
        if (!run.HasReferences)
        {
            return run;
        }

        var (outputs, room) = (new Dictionary<string, JsonElement>(StringComparer.Ordinal), MaxOutputBytes);
        foreach (var (step, output) in run.Outputs.OrderBy(one => BodyReference.WholeSizeOf(one.Value)))
        {
            room -= BodyReference.WholeSizeOf(output);
            if (room < 0)
            {
                break;
            }

            outputs[step] = await bodies.Reader.WholeAsync(
                run.JoinedRunId ?? run.RunId,
                output,
                $"output of step '{step}'",
                cancellationToken
            );
        }

        return run with
        {
            Outputs = outputs,
        };
    }
}
