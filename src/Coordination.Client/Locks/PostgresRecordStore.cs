using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Calls functions that check the login's grants, because teams have no right to the table.</summary>
internal sealed class PostgresRecordStore : RecordStore
{
    public override async Task<(long Version, Guid? Holder)> PutAsync(IUnitOfWork work, RecordPut put, CancellationToken cancellationToken)
    {
        var value = RecordTable.TextOf(put.Value);
        Sql call = $"SELECT * FROM coordination.record_put({put.Tenant}, {put.Name}, {put.Expected}, {value}, {put.By})";
        return (await work.QueryAsync(call, ReadFound, cancellationToken))[0];
    }

    protected override Sql History(string tenant, string name, long before, int limit) =>
        $"SELECT * FROM coordination.record_read({tenant}, {name}, {before}, {limit})";
}
