using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Calls two functions, which take the team from the login.</summary>
internal sealed class PostgresBackendStore(IUnitOfWorkFactory units) : BackendStore(units)
{
    protected override Sql Read(string name) => $"SELECT * FROM coordination.backend_read({name})";

    protected override async Task<bool> SwapAsync(Swap swap, CancellationToken cancellationToken)
    {
        var (name, expected, version, state, wanted, held) = swap;
        Sql call = $"SELECT coordination.backend_write({name}, {expected}, {version}, {state}, {wanted}, {held}) AS is_stored";
        return await Units.QueryAsync(call, row => row.Bool("is_stored"), cancellationToken) is [true];
    }
}
