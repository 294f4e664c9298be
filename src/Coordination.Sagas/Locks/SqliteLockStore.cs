using Coordination.Persistence;

namespace Coordination.Sagas.Locks;

/// <summary>SQLite has one writer, which serializes all names.</summary>
internal sealed class SqliteLockStore : LockStore
{
    protected override Sql NextToken => $"UPDATE lock_token SET value = value + 1 RETURNING value";

    public override async Task<bool> RaiseTokensAsync(IUnitOfWorkFactory units, long least, CancellationToken cancellationToken)
    {
        await units.ExecuteAsync($"UPDATE lock_token SET value = max(value, {least})", cancellationToken);
        return true;
    }

    protected override Sql Names(string[] names) => $"(SELECT value AS wanted FROM json_each({names})) AS n";

    protected override ValueTask SerializeAsync(
        IUnitOfWork work,
        string tenant,
        Guid runId,
        string[] wanted,
        CancellationToken cancellationToken
    ) => ValueTask.CompletedTask;
}
