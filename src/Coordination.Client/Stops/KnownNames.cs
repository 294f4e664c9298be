using System.Data.Common;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>
/// Warns an operator who stops an unknown name, which may be misspelt. Agent types are known permanently. For tools, models and tenants only recent rows are searched, so
/// that the check stays fast in a large database.
/// </summary>
internal sealed class KnownNames(IUnitOfWorkFactory units)
{
    /// <summary>How many of the newest rows are searched for a name.</summary>
    public const int RecentRows = 20_000;

    /// <summary>Returns the warning, or null if the name is known, the scope has no name to check, or the query fails.</summary>
    public async Task<string?> DoubtAsync(string scope, CancellationToken cancellationToken)
    {
        var mark = scope.IndexOf(':', StringComparison.Ordinal);
        if (mark < 0)
        {
            return null;
        }

        var (kind, name) = (scope[..mark], scope[(mark + 1)..]);
        try
        {
            var (known, nobody) = kind switch
            {
                "agent" => (await AgentTypesAsync(cancellationToken), $"No agent of type '{name}' has announced itself"),
                "owner" => (await OwnersAsync(cancellationToken), $"No agent type belongs to '{name}'"),
                "tool" => (await ToolsAsync(cancellationToken), $"No agent has announced a tool '{name}' or called it recently"),
                "model" => (await ModelsAsync(cancellationToken), $"No agent has called a model or provider '{name}' recently"),
                "tenant" => (await TenantsAsync(cancellationToken), $"No run of tenant '{name}' has started recently"),
                _ => ([name], ""),
            };
            return known.Contains(name, StringComparer.Ordinal)
                ? null
                : $"{nobody}{Nearest.Hint(name, known)}. The stop will apply if one appears later.";
        }
        catch (DbException)
        {
            // The stop is already in force, so a failed name check must not fail the request.
            return null;
        }
    }

    private Task<IReadOnlyList<string>> AgentTypesAsync(CancellationToken cancellationToken) =>
        TextsAsync($"SELECT agent_type AS value FROM coordination.agent_type", cancellationToken);

    private Task<IReadOnlyList<string>> OwnersAsync(CancellationToken cancellationToken) =>
        TextsAsync($"SELECT DISTINCT owner AS value FROM coordination.agent_type WHERE owner IS NOT NULL", cancellationToken);

    private async Task<IReadOnlyList<string>> ToolsAsync(CancellationToken cancellationToken)
    {
        var announced = await TextsAsync($"SELECT tools AS value FROM coordination.agent_type WHERE tools IS NOT NULL", cancellationToken);
        var pinned = await TextsAsync(
            $"SELECT mcp_servers AS value FROM coordination.agent_type WHERE mcp_servers IS NOT NULL",
            cancellationToken
        );
        var called = await TextsAsync(
            $"SELECT DISTINCT tool AS value FROM (SELECT tool FROM coordination.effect ORDER BY created_at DESC LIMIT {RecentRows:literal}) AS e",
            cancellationToken
        );
        return
        [
            .. announced
                .SelectMany(tools => JsonSerializer.Deserialize<Dictionary<string, string>>(tools)!.Keys)
                .Concat(
                    pinned
                        .SelectMany(servers =>
                            JsonSerializer.Deserialize<Contracts.V1.AnnouncedMcpServer[]>(servers, JsonSerializerOptions.Web)!
                        )
                        .SelectMany(server => server.Tools.Keys.Select(tool => McpToolName.Of(server.Name, tool)))
                )
                .Concat(called)
                .Concat(await InJournalAsync($"tool", $"kind = {JournalKind.InSql.OutcomeKind}", cancellationToken))
                .SelectMany(StopScopes.NamesOfTool)
                .Append(JournalKind.ModelName)
                .Distinct(StringComparer.Ordinal),
        ];
    }

    private async Task<IReadOnlyList<string>> ModelsAsync(CancellationToken cancellationToken)
    {
        var asked = await units.QueryAsync(
            $"""
            SELECT DISTINCT substr(args, 1, {ModelAddress.MaxBytes:literal}) AS address
            FROM (SELECT kind, tool, args FROM coordination.effect_journal ORDER BY run_id DESC, seq DESC LIMIT {RecentRows:literal}) AS j
            WHERE kind = {JournalKind.InSql.IntentKind} AND {JournalKind.InSql.HasModelTool} AND args IS NOT NULL
            """,
            row => row.Bytes("address"),
            cancellationToken
        );
        var answered = await InJournalAsync($"model", $"model IS NOT NULL", cancellationToken);
        return [.. asked.SelectMany(args => ModelAddress.In(args)?.Names ?? []).Concat(answered).Distinct(StringComparer.Ordinal)];
    }

    private Task<IReadOnlyList<string>> InJournalAsync(Sql column, Sql condition, CancellationToken cancellationToken) =>
        TextsAsync(
            $"""
            SELECT DISTINCT {column} AS value FROM (SELECT kind, tool, model FROM coordination.effect_journal ORDER BY run_id DESC, seq DESC
              LIMIT {RecentRows:literal}) AS j WHERE {condition}
            """,
            cancellationToken
        );

    private async Task<IReadOnlyList<string>> TenantsAsync(CancellationToken cancellationToken) =>
        [
            .. await TextsAsync(
                $"SELECT DISTINCT tenant AS value FROM (SELECT tenant FROM coordination.run ORDER BY accepted_at DESC LIMIT {RecentRows:literal}) AS r",
                cancellationToken
            ),
            Envelope.DefaultTenant,
        ];

    private Task<IReadOnlyList<string>> TextsAsync(Sql query, CancellationToken cancellationToken) =>
        units.QueryAsync(query, row => row.Text("value"), cancellationToken);
}
