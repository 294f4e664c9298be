using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Checks the version and the lock in this process. SQLite has one writer and no logins.</summary>
internal sealed class SqliteRecordStore : RecordStore
{
    public override async Task<(long Version, Guid? Holder)> PutAsync(IUnitOfWork work, RecordPut put, CancellationToken cancellationToken)
    {
        Sql ofName = $"tenant = {put.Tenant} AND name = {put.Name}";
        Sql current = $"""
            SELECT COALESCE((SELECT max(version) FROM shared_record WHERE {ofName}), 0) AS found_version,
              (SELECT run_id FROM lock_request WHERE {ofName} AND granted_at IS NOT NULL AND closed_until IS NULL ORDER BY granted_at LIMIT 1) AS held_by
            """;
        var found = (await work.QueryAsync(current, ReadFound, cancellationToken))[0];
        if (found.Version == put.Expected && found.Holder is null)
        {
            RecordTable.Write(
                work,
                put.Tenant,
                new RecordVersion
                {
                    Name = put.Name,
                    Version = put.Expected + 1,
                    Value = put.Value,
                    WrittenBy = put.By,
                }
            );
        }

        return found;
    }

    protected override Sql History(string tenant, string name, long before, int limit) =>
        $"SELECT * FROM coord_v1_records WHERE tenant = {tenant} AND name = {name} AND version < {before} ORDER BY version DESC LIMIT {limit}";
}
