using System.Data.Common;
using System.Runtime.ExceptionServices;
using Coordination.Persistence;
using Npgsql;

namespace Coordination.Host.Serving;

/// <summary>Reads the operators' views. Callers handle a missing privilege in one way, so a team's refusal is unwrapped.</summary>
internal sealed class ViewQueries(IUnitOfWorkFactory units) : IQueries
{
    public SqlDialect Dialect => units.Dialect;

    public async Task<IReadOnlyList<T>> QueryAsync<T>(
        Statement statement,
        Func<DbDataReader, T> read,
        CancellationToken cancellationToken = default
    )
    {
        try
        {
            return await units.QueryAsync(statement, read, cancellationToken);
        }
        catch (TeamRightException refused) when (refused.InnerException is PostgresException cause)
        {
            ExceptionDispatchInfo.Throw(cause);
            throw;
        }
    }
}
