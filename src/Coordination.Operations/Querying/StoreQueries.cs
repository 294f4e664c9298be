using System.Data.Common;
using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>Queries on the store's own connections, for background work in a process that may have no monitor.</summary>
internal sealed class StoreQueries(IUnitOfWorkFactory units) : IQueries
{
    public SqlDialect Dialect => units.Dialect;

    public Task<IReadOnlyList<T>> QueryAsync<T>(
        Statement statement,
        Func<DbDataReader, T> read,
        CancellationToken cancellationToken = default
    ) => units.QueryAsync(statement, read, cancellationToken);
}
