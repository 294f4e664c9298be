using System.Data.Common;
using Coordination.Persistence;
using Coordination.Sagas.Registry;

namespace Coordination.Operations;

internal sealed record ContractList(IReadOnlyList<ContractView> Rows);

/// <summary>One contract of an agent type.</summary>
/// <param name="AgentType">The agent type that announced it.</param>
/// <param name="Contract">For example <c>refund.v1</c>.</param>
/// <param name="State"><c>active</c>, <c>deprecated</c> or <c>retired</c>.</param>
/// <param name="Owner">The owner of the agent type.</param>
/// <param name="DeprecatedFrom">When it was deprecated.</param>
/// <param name="RetiredFrom">From when hosts reject plans that need it.</param>
/// <param name="Successor">The contract to use instead.</param>
/// <param name="Changes">Schemas that workers announce under this version and that nobody has accepted, newest first.</param>
internal sealed record ContractView(
    string AgentType,
    string Contract,
    string State,
    string? Owner,
    DateTimeOffset? DeprecatedFrom,
    DateTimeOffset? RetiredFrom,
    string? Successor,
    IReadOnlyList<SchemaChange> Changes
)
{
    public const string Active = "active";
    public const string Deprecated = "deprecated";
    public const string Retired = "retired";

    internal ContractKey Key => new(AgentType, Contract);
}

/// <summary>A schema that differs from the accepted one of its contract.</summary>
/// <param name="Hash">Identifies the schema.</param>
/// <param name="Build">The build that announced it first.</param>
/// <param name="FirstSeenAt">When that was.</param>
/// <param name="LastSeenAt">Its latest announcement.</param>
/// <param name="Differences">The difference from the schema that was accepted last, in words.</param>
internal sealed record SchemaChange(
    string Hash,
    string Build,
    DateTimeOffset FirstSeenAt,
    DateTimeOffset LastSeenAt,
    IReadOnlyList<string> Differences
);

/// <summary>The current JSON Schemas of a contract, as JSON text. Null: none was announced.</summary>
internal sealed record SchemaTexts(string? Input, string? Output);

/// <summary>Reads contracts with their deprecations and schema changes.</summary>
internal sealed class ContractReads(Reads reads)
{
    private const int MostContracts = 5_000;
    private const int MostChanges = 200;
    private const string Matches = "(@type IS NULL OR c.agent_type = @type) AND (@contract IS NULL OR c.contract = @contract)";
    private readonly SqlDialect sql = reads.Dialect;

    /// <summary>Lists contracts by agent type and name. A null filter matches all.</summary>
    public async Task<IReadOnlyList<ContractView>> ListAsync(string? agentType, string? contract, CancellationToken cancellationToken)
    {
        StatementParameter[] filter = [("type", agentType, ColumnKind.Text), ("contract", contract, ColumnKind.Text)];
        var changes = await ChangesAsync(filter, cancellationToken);
        return await reads.QueryAsync(
            new Statement(
                $"""
                SELECT c.agent_type, c.contract, t.owner, c.deprecated_from, c.retired_from, c.successor, COALESCE(c.retired_from <= {sql.Now}, FALSE)
                FROM {sql.Table("coord_v1_agent_contracts")} c JOIN {sql.Table("coord_v1_agent_types")} t ON t.agent_type = c.agent_type
                WHERE {Matches} ORDER BY c.agent_type, c.contract LIMIT {MostContracts}
                """,
                filter
            ),
            row => new ContractView(
                row.GetString(0),
                row.GetString(1),
                row.GetBoolean(6) ? ContractView.Retired
                    : row.IsDBNull(3) ? ContractView.Active
                    : ContractView.Deprecated,
                row.Text(2),
                sql.Time(row, 3),
                sql.Time(row, 4),
                row.Text(5),
                [.. changes[KeyOf(row)]]
            ),
            cancellationToken
        );
    }

    /// <summary>Returns null if the agent type has no such contract.</summary>
    public Task<SchemaTexts?> SchemasAsync(ContractKey key, CancellationToken cancellationToken) =>
        reads.FindAsync(
            new Statement(
                $"SELECT input_schema, output_schema FROM {sql.Table("coord_v1_agent_contracts")} WHERE agent_type = @type AND contract = @contract",
                ("type", key.AgentType, ColumnKind.Text),
                ("contract", key.Contract, ColumnKind.Text)
            ),
            row => new SchemaTexts(row.Text(0), row.Text(1)),
            cancellationToken
        );

    /// <summary>A change stays open while its workers are alive, or until another schema is announced after they have stopped.</summary>
    private async Task<ILookup<ContractKey, SchemaChange>> ChangesAsync(StatementParameter[] filter, CancellationToken cancellationToken)
    {
        var schemas = sql.Table("contract_schema");
        var siblings = $"FROM {schemas} s WHERE s.agent_type = c.agent_type AND s.contract = c.contract";
        var rows = await reads.QueryAsync(
            new Statement(
                $"""
                SELECT c.agent_type, c.contract, c.hash, c.build, c.first_seen_at, c.last_seen_at, c.input_schema, c.output_schema, a.input_schema, a.output_schema
                FROM {schemas} c JOIN {schemas} a ON a.agent_type = c.agent_type AND a.contract = c.contract
                  AND a.hash = (SELECT s.hash {siblings} AND s.accepted_at IS NOT NULL ORDER BY s.accepted_at DESC, s.hash LIMIT 1)
                WHERE c.accepted_at IS NULL AND {Matches}
                  AND (c.last_seen_at > {sql.NowPlus("@ago")} OR NOT EXISTS (SELECT 1 {siblings} AND s.last_seen_at > c.last_seen_at))
                ORDER BY c.first_seen_at DESC, c.hash LIMIT {MostChanges}
                """,
                [.. filter, ("ago", -ContractStore.LiveForMs, ColumnKind.Int64)]
            ),
            row =>
                (
                    Key: KeyOf(row),
                    Change: new SchemaChange(
                        row.GetString(2),
                        row.GetString(3),
                        sql.ReadTime(row, 4),
                        sql.ReadTime(row, 5),
                        SchemaPair.Parse(row.Text(6), row.Text(7)).ChangesSince(SchemaPair.Parse(row.Text(8), row.Text(9)))
                    )
                ),
            cancellationToken
        );
        return rows.ToLookup(row => row.Key, row => row.Change);
    }

    private static ContractKey KeyOf(DbDataReader row) => new(row.GetString(0), row.GetString(1));
}
