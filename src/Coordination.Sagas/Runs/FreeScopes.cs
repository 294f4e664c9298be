using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Sagas.Runs;

/// <summary>
/// Finds with one PostgreSQL query which of the current submissions have no run to join. These need no transaction of their own, and share a group
/// commit. If another run takes a scope meanwhile, the key of <c>run_scope</c> fails that commit, and the submission is handled again.
/// </summary>
internal sealed class FreeScopes(IUnitOfWorkFactory units)
{
    private readonly BatchedQuery<(SubmitRun Run, string Tenant), bool> query = new(
        requests => ReadAsync(units, requests),
        (_, _) => Task.FromResult<IReadOnlyList<bool>>([false])
    );

    /// <summary>Returns false if a run holds the scope, if the submission has joined one before, or if that is unknown.</summary>
    public async Task<bool> IsFreeAsync(SubmitRun submission, string tenant, CancellationToken cancellationToken) =>
        await query.QueryAsync((submission, tenant), cancellationToken) is [true];

    private static Task<IReadOnlyList<(int, bool)>> ReadAsync(
        IUnitOfWorkFactory units,
        IReadOnlyList<(SubmitRun Run, string Tenant)> requests
    ) =>
        units.QueryAsync(
            new Statement(
                """
                SELECT CAST(k.place AS integer) - 1, (SELECT 1 FROM coordination.run_join j WHERE j.run_id = k.id) IS NULL
                  AND (SELECT 1 FROM coordination.run_scope s WHERE s.tenant = k.tenant AND s.requester = k.requester AND s.scope = k.scope) IS NULL
                FROM (SELECT * FROM unnest(@ids, @tenants, @requesters, @scopes) WITH ORDINALITY LIMIT (SELECT CAST(NULL AS bigint)))
                  AS k(id, tenant, requester, scope, place)
                """,
                ("ids", requests.Select(one => one.Run.RunId).ToArray(), ColumnKind.Uuid),
                ("tenants", requests.Select(one => one.Tenant).ToArray(), ColumnKind.Text),
                ("requesters", requests.Select(one => one.Run.Requester).ToArray(), ColumnKind.Text),
                ("scopes", requests.Select(one => one.Run.BusinessScope!).ToArray(), ColumnKind.Text)
            )
            {
                IsFrequent = true,
            },
            row => (row.GetInt32(0), row.GetBoolean(1))
        );
}
