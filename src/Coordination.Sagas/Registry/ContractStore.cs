using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Sagas.Registry;

/// <summary>One contract of one agent type.</summary>
internal readonly record struct ContractKey(string AgentType, string Contract);

/// <summary>Writes the schemas and deprecations of contracts, for announcements and for operators.</summary>
internal static class ContractStore
{
    /// <summary>How many schemas of a contract are kept, besides the one that was accepted last.</summary>
    private const int MaxSchemas = 10;

    /// <summary>A schema belongs to a live worker for this long after its last announcement.</summary>
    public static readonly TimeSpan LiveFor = TimeSpan.FromSeconds(90);

    /// <summary>
    /// Stores an announced schema. A contract's first schema is accepted at once. The caller must have locked the agent type's row, so that two hosts
    /// cannot both store a first one.
    /// </summary>
    /// <returns>The changes since the accepted schema, if the registry sees this one for the first time.</returns>
    public static async ValueTask<IReadOnlyList<string>> AnnounceAsync(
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
        var hash = await HashOfAsync(work, key, pair, cancellationToken);
        var (schemas, lastAccepted) = (SchemasOf(key), LastAccepted(key));
        var accepted = await work.QueryAsync(
            $"""
            SELECT input_schema, output_schema FROM {schemas} AND hash = ({lastAccepted})
              AND NOT EXISTS (SELECT 1 FROM {schemas} AND hash = {hash})
            """,
            row => SchemaPair.Parse(row.TextOrNull("input_schema"), row.TextOrNull("output_schema")),
            cancellationToken
        );
        var (input, output) = (announced.Input?.GetRawText(), announced.Output?.GetRawText());
        work.Execute(
            $"""
            INSERT INTO coordination.contract_schema
              (agent_type, contract, hash, input_schema, output_schema, build, first_seen_at, last_seen_at, accepted_at)
            VALUES ({key.AgentType}, {key.Contract}, {hash}, {input}, {output}, {build}, {Sql.Now}, {Sql.Now},
              CASE WHEN NOT EXISTS (SELECT 1 FROM {schemas}) THEN {Sql.Now} END)
            ON CONFLICT (agent_type, contract, hash) DO UPDATE SET
              input_schema = excluded.input_schema, output_schema = excluded.output_schema, last_seen_at = excluded.last_seen_at
            """
        );
        if (accepted is not [var earlier])
            return [];
        work.Execute(
            $"""
            DELETE FROM {schemas} AND hash <> ({lastAccepted}) AND hash <> {hash}
              AND hash NOT IN (SELECT hash FROM {schemas} ORDER BY last_seen_at DESC, hash LIMIT {MaxSchemas:literal})
            """
        );
        return pair.ChangesSince(earlier);
    }

    /// <summary>Applies an announced deprecation only if it differs from the one announced before, so that a heartbeat does not overrule an operator.</summary>
    public static void Announce(IUnitOfWork work, string agentType, ContractDeprecation deprecation)
    {
        var (key, announced) = (new ContractKey(agentType, deprecation.Contract), $"{deprecation.RetiresOn} {deprecation.Successor}");
        var upsert = Upsert(key, Deprecations.StartOf(deprecation.RetiresOn), deprecation.Successor, announced);
        work.Execute($"{upsert}, announced = excluded.announced WHERE d.announced IS DISTINCT FROM excluded.announced");
    }

    public static void Deprecate(IUnitOfWork work, ContractKey key, DateTimeOffset? retiredFrom, string? successor) =>
        work.Execute(Upsert(key, retiredFrom, successor, announced: null));

    /// <summary>Retires a contract now, unless it is retired already. Without a successor it keeps the one that it has.</summary>
    public static void Retire(IUnitOfWork work, ContractKey key, string? successor) =>
        work.Execute(
            $"""
            INSERT INTO coordination.contract_deprecation AS d (agent_type, contract, deprecated_from, retired_from, successor)
            VALUES ({key.AgentType}, {key.Contract}, {Sql.Now}, {Sql.Now}, {successor}) ON CONFLICT (agent_type, contract) DO UPDATE SET
              deprecated_from = COALESCE(d.deprecated_from, excluded.deprecated_from), successor = COALESCE(excluded.successor, d.successor),
              retired_from = CASE WHEN d.retired_from < excluded.retired_from THEN d.retired_from ELSE excluded.retired_from END
            """
        );

    public static void Restore(IUnitOfWork work, ContractKey key) =>
        work.Execute(
            $"UPDATE coordination.contract_deprecation SET deprecated_from = NULL, retired_from = NULL, successor = NULL WHERE {Is(key)}"
        );

    public static void Accept(IUnitOfWork work, ContractKey key, string hash) =>
        work.Execute($"UPDATE coordination.contract_schema SET accepted_at = {Sql.Now} WHERE {Is(key)} AND hash = {hash}");

    /// <summary>A schema keeps the hash under which an earlier release stored it.</summary>
    private static async ValueTask<string> HashOfAsync(
        IUnitOfWork work,
        ContractKey key,
        SchemaPair pair,
        CancellationToken cancellationToken
    )
    {
        var (hash, verbatim) = (pair.Hash, pair.VerbatimHash);
        if (hash == verbatim)
            return hash;
        Sql find = $"SELECT hash FROM {SchemasOf(key)} AND hash = {verbatim}";
        return await work.QueryAsync(find, row => row.Text("hash"), cancellationToken) is [var stored] ? stored : hash;
    }

    private static Sql Is(ContractKey key) => $"agent_type = {key.AgentType} AND contract = {key.Contract}";

    private static Sql SchemasOf(ContractKey key) => $"coordination.contract_schema WHERE {Is(key)}";

    private static Sql LastAccepted(ContractKey key) =>
        $"SELECT hash FROM {SchemasOf(key)} AND accepted_at IS NOT NULL ORDER BY accepted_at DESC, hash LIMIT 1";

    private static Sql Upsert(ContractKey key, DateTimeOffset? retiredFrom, string? successor, string? announced) =>
        $"""
            INSERT INTO coordination.contract_deprecation AS d (agent_type, contract, deprecated_from, retired_from, successor, announced)
            VALUES ({key.AgentType}, {key.Contract}, {Sql.Now}, {retiredFrom}, {successor}, {announced}) ON CONFLICT (agent_type, contract) DO UPDATE SET
              deprecated_from = COALESCE(d.deprecated_from, excluded.deprecated_from), retired_from = excluded.retired_from, successor = excluded.successor
            """;
}
