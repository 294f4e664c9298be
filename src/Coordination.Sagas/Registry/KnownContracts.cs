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
        var sql = units.Dialect;
        var closed = new Statement(
            $"""
            WITH retired AS (
              SELECT agent_type, contract, retired_from, successor FROM {sql.Table("contract_deprecation")}
                WHERE retired_from <= {sql.Now}),
            changed AS (
              SELECT DISTINCT agent_type, contract FROM {sql.Table("contract_schema")}
              WHERE @strict AND accepted_at IS NULL AND last_seen_at > {sql.NowPlus("@ago")})
            SELECT c.agent_type, c.contract, r.retired_from, r.successor, h.contract IS NOT NULL
            FROM (SELECT agent_type, contract FROM {sql.Table("agent_contract")} UNION SELECT agent_type, contract FROM retired) c
            LEFT JOIN retired r ON r.agent_type = c.agent_type AND r.contract = c.contract
            LEFT JOIN changed h ON h.agent_type = c.agent_type AND h.contract = c.contract
            WHERE c.agent_type IN (SELECT agent_type FROM retired UNION SELECT agent_type FROM changed)
            """,
            ("strict", isStrict, ColumnKind.Bool),
            ("ago", -ContractStore.LiveForMs, ColumnKind.Int64)
        );
        admission = new(
            time,
            Fresh,
            async token => new ContractAdmission(
                await units.QueryAsync(
                    closed,
                    row => new ContractStanding(
                        new(row.GetString(0), row.GetString(1)),
                        row.IsDBNull(2) ? null : sql.ReadTime(row, 2),
                        row.IsDBNull(3) ? null : row.GetString(3),
                        row.GetBoolean(4)
                    ),
                    token
                )
            )
        );
    }

    public ValueTask<ContractAdmission> GetAsync(CancellationToken cancellationToken) => admission.GetAsync(cancellationToken);

    public void Dispose() => admission.Dispose();
}
