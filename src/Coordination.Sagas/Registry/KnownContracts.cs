using Coordination.Persistence;

namespace Coordination.Sagas.Registry;

/// <summary>Caches which contracts are retired or changed, so that a submission needs no read of its own.</summary>
internal sealed class KnownContracts : IDisposable
{
    /// <summary>Every host applies a retirement within this time.</summary>
    private static readonly TimeSpan Fresh = TimeSpan.FromSeconds(2);

    private readonly Cached<ContractAdmission> admission;

    public KnownContracts(IUnitOfWorkFactory units, bool isStrict, TimeProvider time)
    {
        Sql closed = $"""
            WITH retired AS (
              SELECT agent_type, contract, retired_from, successor FROM coordination.contract_deprecation WHERE retired_from <= {Sql.Now}),
            changed AS (
              SELECT DISTINCT agent_type, contract FROM coordination.contract_schema
              WHERE {isStrict} AND accepted_at IS NULL AND last_seen_at > {-ContractStore.LiveFor:fromNow})
            SELECT c.agent_type, c.contract, r.retired_from, r.successor, h.contract IS NOT NULL AS is_changed
            FROM (SELECT agent_type, contract FROM coordination.agent_contract UNION SELECT agent_type, contract FROM retired) c
            LEFT JOIN retired r ON r.agent_type = c.agent_type AND r.contract = c.contract
            LEFT JOIN changed h ON h.agent_type = c.agent_type AND h.contract = c.contract
            WHERE c.agent_type IN (SELECT agent_type FROM retired UNION SELECT agent_type FROM changed)
            """;
        admission = new(
            time,
            Fresh,
            async token => new ContractAdmission(
                await units.QueryAsync(
                    closed,
                    row => new ContractStanding(
                        new(row.Text("agent_type"), row.Text("contract")),
                        row.TimeOrNull("retired_from"),
                        row.TextOrNull("successor"),
                        row.Bool("is_changed")
                    ),
                    token
                )
            )
        );
    }

    public ValueTask<ContractAdmission> GetAsync(CancellationToken cancellationToken) => admission.GetAsync(cancellationToken);

    public void Dispose() => admission.Dispose();
}
