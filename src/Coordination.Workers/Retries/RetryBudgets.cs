using Coordination.Persistence;
using Microsoft.Extensions.Logging;

namespace Coordination.Workers;

/// <summary>Decides whether a failed call may be retried.</summary>
internal interface IRetryBudgets
{
    /// <summary>Counts a first attempt.</summary>
    void First(string backend);

    /// <summary>Credits two more retries after a successful one, so that waiting calls recover quickly, but not all at once.</summary>
    void Recovered(string backend);

    /// <summary>Takes one retry from the fleet's budget.</summary>
    ValueTask<bool> TryTakeAsync(string backend, CancellationToken cancellationToken);
}

/// <summary>
/// The fleet's retry budgets, stored as rows. First attempts are counted in memory and stored when this process wants to retry, so successful calls
/// cost nothing. Retries are rare, and query the database one at a time per backend. While the database is unavailable, nothing is retried.
/// </summary>
internal sealed class RetryBudgets(IUnitOfWorkFactory units, WorkerIdentity identity, TimeProvider time, ILogger<RetryBudgets> logger)
    : IRetryBudgets
{
    private static readonly Sql Slot = Sql.Of(sql => $"CAST({sql.UnixSeconds} / {(long)RetryRules.Slot.TotalSeconds} AS bigint)");

    private readonly FirstAttempts firsts = new(time);

    // Each team has a budget of its own. The database stamps a team's rows and shows the team only those; other workers leave stamped rows out.
    private readonly Sql own = Sql.If(
        units.Dialect.HasRoles,
        $"AND (strpos(worker, chr(31)) = 0 OR starts_with(worker, SESSION_USER || chr(31)))"
    );

    public void First(string backend) => firsts.Count(backend);

    public void Recovered(string backend) => firsts.Count(backend, RetryRules.ForTwoRetries);

    public async ValueTask<bool> TryTakeAsync(string backend, CancellationToken cancellationToken)
    {
        var counted = firsts.Take(backend);
        try
        {
            return await AskAsync(backend, counted, cancellationToken);
        }
        catch (Exception error)
        {
            firsts.GiveBack(backend, counted);
            if (error is OperationCanceledException)
            {
                throw;
            }

            logger.RetryBudgetUnknown(error, backend);
            return false;
        }
    }

    private async Task<bool> AskAsync(
        string backend,
        IReadOnlyList<(int SlotsAgo, long Count)> counted,
        CancellationToken cancellationToken
    )
    {
        await using var work = units.Create(alone: true);
        var slots = (long)(RetryRules.Window / RetryRules.Slot);
        // The row without a worker is the backend's lock: the next worker waits for it, and then sees the retries granted so far.
        await work.QueryAsync(
            $"""
            INSERT INTO coordination.retry_budget AS b (backend, slot, worker, firsts, retries) VALUES ({backend}, 0, '', 0, 0)
            ON CONFLICT (backend, slot, worker) DO UPDATE SET firsts = b.firsts + 1 RETURNING 1
            """,
            _ => true,
            cancellationToken
        );
        var sums = await work.QueryAsync(
            $"""
            SELECT CAST(COALESCE(SUM(firsts), 0) AS bigint) AS firsts, CAST(COALESCE(SUM(retries), 0) AS bigint) AS retries,
              CAST(COALESCE(SUM(CASE WHEN slot = {Slot} THEN retries ELSE 0 END), 0) AS bigint) AS retries_in_slot
            FROM coordination.retry_budget WHERE backend = {backend} AND slot > {Slot} - {slots} {own}
            """,
            row => (Firsts: row.Long("firsts"), Retries: row.Long("retries"), Now: row.Long("retries_in_slot")),
            cancellationToken
        );
        var allowed = RetryRules.Allows(sums[0].Firsts + counted.Sum(c => c.Count), sums[0].Retries, sums[0].Now);
        foreach (var (slotsAgo, count) in counted.Append((0, 0)))
        {
            var retries = allowed && slotsAgo == 0 && count == 0 ? 1L : 0L;
            work.Execute(
                $"""
                INSERT INTO coordination.retry_budget AS b (backend, slot, worker, firsts, retries)
                VALUES ({backend}, {Slot} - {slotsAgo}, {identity.Owner}, {count}, {retries})
                ON CONFLICT (backend, slot, worker) DO UPDATE SET firsts = b.firsts + excluded.firsts, retries = b.retries + excluded.retries
                """
            );
        }

        work.Execute($"DELETE FROM coordination.retry_budget WHERE backend = {backend} AND slot > 0 AND slot <= {Slot} - {2 * slots}");
        await work.CommitAsync(cancellationToken);
        return allowed;
    }
}
