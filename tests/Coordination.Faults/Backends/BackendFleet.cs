using Coordination.Faults.Checker;
using Coordination.Testing;

namespace Coordination.Faults.Backends;

/// <summary>The fleet of the quota and outage suites. A load is a set of runs with one name, each with one step that calls a model repeatedly.</summary>
internal sealed class BackendFleet(string suite, Broker broker, string database, Uri provider)
    : ProviderFleet(suite, broker, database, provider)
{
    /// <param name="slots">The slots of each worker.</param>
    /// <param name="leaseSeconds">The lease of a step.</param>
    public Task StartHostAsync(int slots, int leaseSeconds, CancellationToken ct)
    {
        (Common["FAULTS_ASKER_SLOTS"], Common["FAULTS_LEASE_S"]) = ($"{slots}", $"{leaseSeconds}");
        return StartHostAsync("migrate,host", ct);
    }

    /// <summary>Adds the missing workers, and waits until all take work.</summary>
    public Task CompleteAsync(CancellationToken ct, string? program = null)
    {
        while (Workers.Count < Size)
        {
            AddWorker(program: program);
        }

        return WorkersUpAsync(ct);
    }

    public Task WorkersUpAsync(CancellationToken ct) =>
        Eventually.Until(() => AreWorkersUp, Start, $"the workers to start (see {Logs})", ct);

    /// <summary>Kills all workers at once, and waits for their successors.</summary>
    public Task RestartAsync(CancellationToken ct)
    {
        var killed = Workers.Select(slot => slot.Current).ToList();
        killed.ForEach(process => process.Kill());
        return Eventually.Until(
            () => !Workers.Any(slot => killed.Contains(slot.Current)) && AreWorkersUp,
            Start,
            $"the workers to restart (see {Logs})",
            ct
        );
    }

    /// <param name="backends">The backend of the model, and that of its fallback. Without any, the endpoint is undeclared.</param>
    public Task SubmitAsync(string load, int steps, int calls, params string[] backends) =>
        SayAsync(string.Join(' ', ["askers", load, $"{steps}", $"{calls}", .. backends]));

    /// <summary>Waits until the load has ended or the time is up.</summary>
    public async Task<LoadResult> EndOfAsync(string load, int steps, TimeSpan maxWait, CancellationToken ct)
    {
        var ended = $"run WHERE name = '{load}' AND ended_at IS NOT NULL";
        try
        {
            await Eventually.Until(async () => await CountAsync(ended, ct) == steps, maxWait, "the load to end", ct);
        }
        catch (TimeoutException)
        {
            // The result counts the unfinished steps.
        }

        var completed = await EvidenceReader.RowsAsync(
            Store,
            $"SELECT lower(status) = 'completed' FROM coordination.{ended}",
            row => row.GetBoolean(0),
            ct
        );
        return new LoadResult(completed.Count(one => one), completed.Count(one => !one), steps - completed.Count);
    }

    /// <summary>Whether the stored state of the backend has a breaker that is open or half-open.</summary>
    public async Task<bool> IsOpenAsync(string backend, CancellationToken ct) =>
        await CountAsync($"backend_state WHERE name = '{backend}' AND state::jsonb @? '$.breakers[*].openedAt'", ct) > 0;
}

/// <summary>How the steps of a load have ended.</summary>
internal sealed record LoadResult(int Completed, int Failed, int Unfinished)
{
    public bool IsComplete => Failed + Unfinished == 0;

    public override string ToString() => $"{Completed} steps completed, {Failed} failed, {Unfinished} unfinished";
}
