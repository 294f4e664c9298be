using System.Collections.Concurrent;
using Coordination.Persistence;

namespace Coordination.Sagas.Runs;

/// <summary>Tells whether another module's table exists. A host need not have the tables of workers or ballots.</summary>
internal sealed class OptionalTables(SqlDialect sql)
{
    private readonly ConcurrentDictionary<string, bool> found = new(StringComparer.Ordinal);

    public async ValueTask<bool> HasAsync(IUnitOfWork work, string table, CancellationToken cancellationToken)
    {
        if (found.ContainsKey(table))
            return true;
        var rows = await work.QueryAsync(sql.TableExists(table), _ => 1, cancellationToken);
        return rows.Count > 0 && (found[table] = true);
    }
}
