using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>Whose a run or a ballot is.</summary>
internal sealed class TenantReads(Reads reads)
{
    private readonly SqlDialect sql = reads.Dialect;

    /// <summary>Whether these runs are known, and all of them of these tenants.</summary>
    public Task<bool> HaveRunsAsync(IReadOnlySet<string> tenants, IEnumerable<Guid> runs, CancellationToken cancellationToken) =>
        HaveAsync(tenants, runs, "run_id", [sql.Table("coord_v1_runs")], cancellationToken);

    /// <summary>Whether these ballots are known, and all of them of these tenants.</summary>
    public Task<bool> HaveBallotsAsync(IReadOnlySet<string> tenants, IEnumerable<Guid> ballots, CancellationToken cancellationToken) =>
        HaveAsync(
            tenants,
            ballots,
            "ballot_id",
            [sql.Table("coord_v1_ballots"), sql.Table("coord_v1_ballot_rejections")],
            cancellationToken
        );

    private async Task<bool> HaveAsync(
        IReadOnlySet<string> tenants,
        IEnumerable<Guid> ids,
        string column,
        string[] sources,
        CancellationToken cancellationToken
    )
    {
        var asked = ids.ToHashSet();
        var found = await reads.QueryAsync(
            new Statement(
                string.Join(
                    " UNION ",
                    sources.Select(source => $"SELECT {column}, tenant FROM {source} WHERE {sql.AnyOf(column, "@ids")}")
                ),
                new StatementParameter("ids", asked.ToArray(), ColumnKind.Uuid)
            ),
            row => (Id: sql.ReadGuid(row, 0), Tenant: row.GetString(1)),
            cancellationToken
        );
        return found.All(one => tenants.Contains(one.Tenant)) && asked.IsSubsetOf(found.Select(one => one.Id));
    }
}
