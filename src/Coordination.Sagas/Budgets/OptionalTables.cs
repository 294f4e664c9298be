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
        var query = sql.IsSqlite ? "SELECT 1 FROM sqlite_master WHERE name = @table" : "SELECT 1 WHERE to_regclass(@table) IS NOT NULL";
        var rows = await work.QueryAsync(new Statement(query, ("table", sql.Table(table), ColumnKind.Text)), _ => 1, cancellationToken);
        return rows.Count > 0 && (found[table] = true);
    }
}
