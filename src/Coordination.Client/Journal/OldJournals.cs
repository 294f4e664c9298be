using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>
/// Deletes, in batches, the effects and journals of runs that are past their retention period, and expired business guards. The database itself refuses to delete records
/// younger than 30 days.
/// </summary>
internal sealed class OldJournals(IUnitOfWorkFactory units)
{
    private const int Runs = 100;

    /// <summary>Deletes one batch of journals whose last record is past retention. Returns the number of runs and whether more may remain.</summary>
    public async Task<(int Runs, bool More)> RemoveAsync(TimeSpan keep, CancellationToken cancellationToken)
    {
        await using var work = units.Create();
        // Workers may have a database of their own.
        Sql hasRuns = units.Dialect.IsSqlite
            ? (Sql)$"SELECT 1 FROM sqlite_master WHERE name = 'run_child'"
            : $"SELECT 1 WHERE to_regclass('coordination.run_child') IS NOT NULL";
        var isUnneeded = Sql.If(
            await work.QueryAsync(hasRuns, _ => 1, cancellationToken) is [_],
            $"AND NOT {NeededRuns.Include("first.run_id")}"
        );
        var old = await work.QueryAsync(
            $"""
            SELECT first.run_id FROM coordination.effect_journal AS first
            WHERE first.seq = 1 AND first.at < (SELECT {-keep:fromNow})
              AND NOT EXISTS (SELECT 1 FROM coordination.effect_journal AS later WHERE later.run_id = first.run_id
                AND later.at >= (SELECT {-keep:fromNow})) {isUnneeded}
            ORDER BY first.at LIMIT {Runs}
            """,
            row => row.Id("run_id"),
            cancellationToken
        );
        work.Execute($"DELETE FROM coordination.effect WHERE run_id {old:in}");
        work.Execute($"DELETE FROM coordination.effect_journal WHERE run_id {old:in}");
        work.Execute($"DELETE FROM coordination.effect_guard WHERE held_until < {Sql.Now}");
        await work.CommitAsync(cancellationToken);
        return (old.Count, old.Count == Runs);
    }
}
