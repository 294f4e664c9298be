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
    private readonly FirstAttempts firsts = new(time);
    private readonly SqlDialect sql = units.Dialect;
    private readonly string table = units.Dialect.Table("retry_budget");

    // Each team has a budget of its own. The database stamps a team's rows and shows the team only those; other workers leave stamped rows out.
    private readonly string own = units.Dialect.HasRoles
        ? " AND (strpos(worker, chr(31)) = 0 OR starts_with(worker, SESSION_USER || chr(31)))"
        : "";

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
        var slot = $"CAST({sql.UnixSeconds} / {(long)RetryRules.Slot.TotalSeconds} AS bigint)";
        // The row without a worker is the backend's lock: the next worker waits for it, and then sees the retries granted so far.
        await work.QueryAsync(
            new Statement(
                $"""
                INSERT INTO {table} AS b (backend, slot, worker, firsts, retries) VALUES (@backend, 0, '', 0, 0)
                ON CONFLICT (backend, slot, worker) DO UPDATE SET firsts = b.firsts + 1 RETURNING 1
                """,
                ("backend", backend, ColumnKind.Text)
            ),
            row => row.GetInt32(0),
            cancellationToken
        );
        var sums = await work.QueryAsync(
            new Statement(
                $"""
                SELECT CAST(COALESCE(SUM(firsts), 0) AS bigint), CAST(COALESCE(SUM(retries), 0) AS bigint),
                  CAST(COALESCE(SUM(CASE WHEN slot = {slot} THEN retries ELSE 0 END), 0) AS bigint)
                FROM {table} WHERE backend = @backend AND slot > {slot} - @slots{own}
                """,
                ("backend", backend, ColumnKind.Text),
                ("slots", (long)(RetryRules.Window / RetryRules.Slot), ColumnKind.Int64)
            ),
            row => (Firsts: row.GetInt64(0), Retries: row.GetInt64(1), Now: row.GetInt64(2)),
            cancellationToken
        );
        var allowed = RetryRules.Allows(sums[0].Firsts + counted.Sum(c => c.Count), sums[0].Retries, sums[0].Now);
        foreach (var (slotsAgo, count) in counted.Append((0, 0)))
        {
            work.Execute(
                new Statement(
                    $"""
                    INSERT INTO {table} AS b (backend, slot, worker, firsts, retries) VALUES (@backend, {slot} - @ago, @worker, @firsts, @retries)
                    ON CONFLICT (backend, slot, worker) DO UPDATE SET firsts = b.firsts + excluded.firsts, retries = b.retries + excluded.retries
                    """,
                    ("backend", backend, ColumnKind.Text),
                    ("ago", (long)slotsAgo, ColumnKind.Int64),
                    ("worker", identity.Owner, ColumnKind.Text),
                    ("firsts", count, ColumnKind.Int64),
                    ("retries", allowed && slotsAgo == 0 && count == 0 ? 1L : 0L, ColumnKind.Int64)
                )
            );
        }

        work.Execute(
            new Statement(
                $"DELETE FROM {table} WHERE backend = @backend AND slot > 0 AND slot <= {slot} - @slots",
                ("backend", backend, ColumnKind.Text),
                ("slots", 2 * (long)(RetryRules.Window / RetryRules.Slot), ColumnKind.Int64)
            )
        );
        await work.CommitAsync(cancellationToken);
        return allowed;
    }
}
