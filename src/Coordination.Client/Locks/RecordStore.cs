using System.Text.Json;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>A program's access to shared records. A host writes the changes of steps through <see cref="RecordTable"/>.</summary>
internal abstract class RecordStore
{
    public static RecordStore Of(SqlDialect sql) => sql.IsSqlite ? new SqliteRecordStore() : new PostgresRecordStore();

    /// <summary>Returns the versions below a number, the newest first.</summary>
    public Task<IReadOnlyList<RecordVersion>> HistoryAsync(
        IUnitOfWorkFactory units,
        string tenant,
        string name,
        long before,
        int limit,
        CancellationToken cancellationToken
    ) => units.QueryAsync(History(tenant, name, before, limit), RecordTable.Read, cancellationToken);

    /// <summary>Writes the next version if the current one is the expected one and no run holds the lock. Returns the version and the holder that it found.</summary>
    public abstract Task<(long Version, Guid? Holder)> PutAsync(IUnitOfWork work, RecordPut put, CancellationToken cancellationToken);

    protected abstract Sql History(string tenant, string name, long before, int limit);

    protected static (long Version, Guid? Holder) ReadFound(Row row) => (row.Long("found_version"), row.IdOrNull("held_by"));
}

internal sealed record RecordPut(string Tenant, string Name, long Expected, JsonElement Value, string By);
