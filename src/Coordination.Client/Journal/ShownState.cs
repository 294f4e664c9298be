using System.Text.Json;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>The values that agents show. Each is a decision in the run's journal, and the last one of a name counts.</summary>
internal static class ShownState
{
    public const int MaxNameLength = 100;
    public const int MaxBytes = 64 * 1024;

    /// <summary>The most names of one step.</summary>
    public const int MaxNames = 100;

    /// <summary>Whether a value can have this name. The databases cannot store every character.</summary>
    public static bool IsName(string? name) => !string.IsNullOrWhiteSpace(name) && Text.Bounded(name, MaxNameLength) == name;

    /// <summary>Returns the default if nothing was shown, or if null was.</summary>
    public static T? Read<T>(JsonElement? shown) =>
        shown is not { } json || (json.ValueKind == JsonValueKind.Null && typeof(T) != typeof(JsonElement))
            ? default
            : AgentJson.Read<T>(json, AgentJson.Tolerant);

    /// <summary>Returns a run's value; null if it has none, or if this login may not watch the run.</summary>
    public static async Task<JsonElement?> FindAsync(IUnitOfWorkFactory units, Guid runId, string name, CancellationToken cancellationToken)
    {
        if (!IsName(name))
        {
            return null;
        }

        var query = units.Dialect.IsSqlite
            ? OnSqlite(runId, JournalKind.ShownTool(name))
            : $"SELECT result FROM coordination.run_state({runId}, {name}) AS result WHERE result IS NOT NULL";
        return await units.QueryAsync(query, row => row.Bytes("result"), cancellationToken) is [var json] ? JsonElement.Parse(json) : null;
    }

    private static Sql OnSqlite(Guid runId, string tool) =>
        $"""
            SELECT result FROM effect_journal
            WHERE run_id = COALESCE(
                    (SELECT run_id FROM run WHERE run_id = {runId}),
                    (SELECT r.run_id FROM run_join j JOIN run r ON r.run_id = j.joined_run_id WHERE j.run_id = {runId}))
                AND kind = {JournalKind.InSql.DecisionKind} AND effect_key IS NULL AND tool = {tool} AND result IS NOT NULL
            ORDER BY seq DESC LIMIT 1
            """;
}
