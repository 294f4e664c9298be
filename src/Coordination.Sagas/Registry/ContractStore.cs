using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Sagas.Registry;

/// <summary>One contract of one agent type.</summary>
internal readonly record struct ContractKey(string AgentType, string Contract);

/// <summary>Writes the schemas and deprecations of contracts, for announcements and for operators.</summary>
internal sealed class ContractStore(SqlDialect sql)
{
    /// <summary>A schema belongs to a live worker for this long after its last announcement.</summary>
    public const long LiveForMs = 90_000;

    /// <summary>How many schemas of a contract are kept, besides the one that was accepted last.</summary>
    private const int MostSchemas = 10;
    private const string OfContract = "agent_type = @type AND contract = @contract";

    private readonly string schemas = sql.Table("contract_schema");
    private readonly string deprecations = sql.Table("contract_deprecation");

    /// <summary>
    /// Stores an announced schema. A contract's first schema is accepted at once. The caller must have locked the agent type's row, so that two hosts
    /// cannot both store a first one.
    /// </summary>
    /// <returns>The changes since the accepted schema, if the registry sees this one for the first time.</returns>
    public async ValueTask<IReadOnlyList<string>> AnnounceAsync(
        IUnitOfWork work,
        ContractKey key,
        ContractSchemas announced,
        string build,
        CancellationToken cancellationToken
    )
    {
        if (announced is { Input: null, Output: null })
            return [];
        var pair = new SchemaPair(announced.Input, announced.Output);
        StatementParameter hash = ("hash", await HashOfAsync(work, key, pair, cancellationToken), ColumnKind.Text);
        var accepted = await work.QueryAsync(
            Of(
                key,
                $"SELECT input_schema, output_schema FROM {schemas} WHERE {OfContract} AND hash = ({LastAccepted}) "
                    + $"AND NOT EXISTS (SELECT 1 FROM {schemas} WHERE {OfContract} AND hash = @hash)",
                hash
            ),
            row => SchemaPair.Parse(row.IsDBNull(0) ? null : row.GetString(0), row.IsDBNull(1) ? null : row.GetString(1)),
            cancellationToken
        );
        work.Execute(
            Of(
                key,
                $"""
                INSERT INTO {schemas} (agent_type, contract, hash, input_schema, output_schema, build, first_seen_at, last_seen_at, accepted_at)
                VALUES (@type, @contract, @hash, @input, @output, @build, {sql.Now}, {sql.Now},
                  CASE WHEN NOT EXISTS (SELECT 1 FROM {schemas} WHERE {OfContract}) THEN {sql.Now} END)
                ON CONFLICT (agent_type, contract, hash) DO UPDATE SET
                  input_schema = excluded.input_schema, output_schema = excluded.output_schema, last_seen_at = excluded.last_seen_at
                """,
                hash,
                ("input", announced.Input?.GetRawText(), ColumnKind.Text),
                ("output", announced.Output?.GetRawText(), ColumnKind.Text),
                ("build", build, ColumnKind.Text)
            )
        );
        if (accepted is not [var earlier])
            return [];
        work.Execute(
            Of(
                key,
                $"DELETE FROM {schemas} WHERE {OfContract} AND hash <> ({LastAccepted}) AND hash <> @hash "
                    + $"AND hash NOT IN (SELECT hash FROM {schemas} WHERE {OfContract} ORDER BY last_seen_at DESC, hash LIMIT {MostSchemas})",
                hash
            )
        );
        return pair.ChangesSince(earlier);
    }

    /// <summary>Applies an announced deprecation only if it differs from the one announced before, so that a heartbeat does not overrule an operator.</summary>
    public void Announce(IUnitOfWork work, string agentType, ContractDeprecation deprecation) =>
        work.Execute(
            Of(
                new(agentType, deprecation.Contract),
                $"{Upsert}, announced = excluded.announced WHERE d.announced IS DISTINCT FROM excluded.announced",
                ("retired", Deprecations.StartOf(deprecation.RetiresOn), ColumnKind.Time),
                ("successor", deprecation.Successor, ColumnKind.Text),
                ("announced", $"{deprecation.RetiresOn} {deprecation.Successor}", ColumnKind.Text)
            )
        );

    public void Deprecate(IUnitOfWork work, ContractKey key, DateTimeOffset? retiredFrom, string? successor) =>
        work.Execute(
            Of(
                key,
                Upsert,
                ("retired", retiredFrom, ColumnKind.Time),
                ("successor", successor, ColumnKind.Text),
                ("announced", null, ColumnKind.Text)
            )
        );

    /// <summary>Retires a contract now, unless it is retired already. Without a successor it keeps the one that it has.</summary>
    public void Retire(IUnitOfWork work, ContractKey key, string? successor) =>
        work.Execute(
            Of(
                key,
                $"""
                INSERT INTO {deprecations} AS d (agent_type, contract, deprecated_from, retired_from, successor)
                VALUES (@type, @contract, {sql.Now}, {sql.Now}, @successor) ON CONFLICT (agent_type, contract) DO UPDATE SET
                  deprecated_from = COALESCE(d.deprecated_from, excluded.deprecated_from), successor = COALESCE(excluded.successor, d.successor),
                  retired_from = CASE WHEN d.retired_from < excluded.retired_from THEN d.retired_from ELSE excluded.retired_from END
                """,
                ("successor", successor, ColumnKind.Text)
            )
        );

    public void Restore(IUnitOfWork work, ContractKey key) =>
        work.Execute(
            Of(key, $"UPDATE {deprecations} SET deprecated_from = NULL, retired_from = NULL, successor = NULL WHERE {OfContract}")
        );

    public void Accept(IUnitOfWork work, ContractKey key, string hash) =>
        work.Execute(
            Of(key, $"UPDATE {schemas} SET accepted_at = {sql.Now} WHERE {OfContract} AND hash = @hash", ("hash", hash, ColumnKind.Text))
        );

    /// <summary>A schema keeps the hash under which an earlier release stored it.</summary>
    private async ValueTask<string> HashOfAsync(IUnitOfWork work, ContractKey key, SchemaPair pair, CancellationToken cancellationToken)
    {
        var (hash, verbatim) = (pair.Hash, pair.VerbatimHash);
        if (hash == verbatim)
            return hash;
        var find = Of(key, $"SELECT hash FROM {schemas} WHERE {OfContract} AND hash = @hash", ("hash", verbatim, ColumnKind.Text));
        return await work.QueryAsync(find, row => row.GetString(0), cancellationToken) is [var stored] ? stored : hash;
    }

    private string LastAccepted =>
        $"SELECT hash FROM {schemas} WHERE {OfContract} AND accepted_at IS NOT NULL ORDER BY accepted_at DESC, hash LIMIT 1";

    private string Upsert =>
        $"INSERT INTO {deprecations} AS d (agent_type, contract, deprecated_from, retired_from, successor, announced) "
        + $"VALUES (@type, @contract, {sql.Now}, @retired, @successor, @announced) ON CONFLICT (agent_type, contract) DO UPDATE SET "
        + "deprecated_from = COALESCE(d.deprecated_from, excluded.deprecated_from), retired_from = excluded.retired_from, successor = excluded.successor";

    private static Statement Of(ContractKey key, string text, params StatementParameter[] more) =>
        new(text, [("type", key.AgentType, ColumnKind.Text), ("contract", key.Contract, ColumnKind.Text), .. more]);
}
