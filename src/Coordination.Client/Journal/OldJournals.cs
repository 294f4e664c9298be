using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>
/// Deletes, in batches, the effects and journals of runs that are past their retention period, and expired business guards. The database itself refuses to delete records
/// younger than 30 days.
/// </summary>
internal sealed class OldJournals(IUnitOfWorkFactory units)
{
    private const int Runs = 100;
    private readonly SqlDialect sql = units.Dialect;

    /// <summary>Deletes one batch of journals whose last record is past retention. Returns the number of runs and whether more may remain.</summary>
    public async Task<(int Runs, bool More)> RemoveAsync(TimeSpan keep, CancellationToken cancellationToken)
    {
        var (journal, effects, guards) = (sql.Table("effect_journal"), sql.Table("effect"), sql.Table("effect_guard"));
        await using var work = units.Create();
        var old = await work.QueryAsync(
            new Statement(
                $"""
                SELECT first.run_id FROM {journal} AS first
                WHERE first.seq = 1 AND first.at < (SELECT {sql.NowPlus("@keep")})
                  AND NOT EXISTS (SELECT 1 FROM {journal} AS later WHERE later.run_id = first.run_id
                    AND later.at >= (SELECT {sql.NowPlus("@keep")}))
                ORDER BY first.at LIMIT @limit
                """,
                ("keep", -(long)keep.TotalMilliseconds, ColumnKind.Int64),
                ("limit", Runs, ColumnKind.Int32)
            ),
            row => sql.ReadGuid(row, 0),
            cancellationToken
        );
        StatementParameter runs = ("runs", old.ToArray(), ColumnKind.Uuid);
        work.Execute(new Statement($"DELETE FROM {effects} WHERE {sql.AnyOf("run_id", "@runs")}", runs));
        work.Execute(new Statement($"DELETE FROM {journal} WHERE {sql.AnyOf("run_id", "@runs")}", runs));
        work.Execute(new Statement($"DELETE FROM {guards} WHERE held_until < {sql.Now}"));
        await work.CommitAsync(cancellationToken);
        return (old.Count, old.Count == Runs);
    }
}
