using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>Checks which tenant a run or a ballot belongs to.</summary>
internal sealed class TenantReads(Reads reads)
{
    /// <summary>Whether all of these runs exist and belong to these tenants.</summary>
    public Task<bool> HaveRunsAsync(IReadOnlySet<string> tenants, IEnumerable<Guid> runs, CancellationToken cancellationToken) =>
        HaveAsync(tenants, runs, $"run_id", [$"coordination.coord_v1_runs"], cancellationToken);

    /// <summary>Whether all of these ballots exist and belong to these tenants.</summary>
    public Task<bool> HaveBallotsAsync(IReadOnlySet<string> tenants, IEnumerable<Guid> ballots, CancellationToken cancellationToken) =>
        HaveAsync(
            tenants,
            ballots,
            $"ballot_id",
            [$"coordination.coord_v1_ballots", $"coordination.coord_v1_ballot_rejections"],
            cancellationToken
        );

    private async Task<bool> HaveAsync(
        IReadOnlySet<string> tenants,
        IEnumerable<Guid> ids,
        Sql column,
        Sql[] sources,
        CancellationToken cancellationToken
    )
    {
        var asked = ids.ToHashSet();
        var found = await reads.QueryAsync(
            Sql.Join(" UNION ", sources.Select(source => (Sql)$"SELECT {column} AS id, tenant FROM {source} WHERE {column} {asked:in}")),
            row => (Id: row.Id("id"), Tenant: row.Text("tenant")),
            cancellationToken
        );
        return found.All(one => tenants.Contains(one.Tenant)) && asked.IsSubsetOf(found.Select(one => one.Id));
    }
}
