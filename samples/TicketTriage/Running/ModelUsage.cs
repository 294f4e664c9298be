using System.Data.Common;
using Coordination.Persistence;

namespace TicketTriage.Running;

/// <summary>
/// What the runs asked of models, and how often an agent fell back to its rules. It comes from the journal's view, so it includes the work of other processes
/// and of earlier starts.
/// </summary>
public static class ModelUsage
{
    /// <summary>Errors that concern the key, the account or the model, and not one ticket or a passing outage.</summary>
    private static readonly string[] Refusals = ["HTTP 401", "HTTP 402", "HTTP 403", "HTTP 404", "insufficient_quota"];

    /// <summary>
    /// One line for each model, for each of the most frequent errors, and for the fallbacks; and the most frequent of the <see cref="Refusals"/>, if any.
    /// </summary>
    public static async Task<(IReadOnlyList<string> Lines, string? Refusal)> DescribeAsync(IUnitOfWorkFactory database, Guid[] runs)
    {
        var journal = $"{database.Dialect.Table("coord_v1_journal")} WHERE {database.Dialect.AnyOf("run_id", "@runs")}";
        try
        {
            var models = await QueryAsync(
                $"""
                SELECT model, COUNT(*), CAST(SUM(input_tokens) AS bigint), CAST(SUM(output_tokens) AS bigint), CAST(SUM(cost_micro_usd) AS bigint)
                FROM {journal} AND input_tokens IS NOT NULL GROUP BY model ORDER BY model
                """,
                row =>
                    $"Model {row.GetValue(0)}: {row.GetInt64(1):N0} calls, {row.GetInt64(2):N0} input and {row.GetInt64(3):N0} output tokens, "
                    + (row.IsDBNull(4) ? "no price known." : $"${row.GetInt64(4) / 1_000_000m:0.0000} at illustrative prices.")
            );
            // What TicketReader reports with context.Missing.
            var fallbacks = await QueryAsync(
                $"SELECT DISTINCT run_id, step_id, code FROM {journal} AND kind = 'decision' AND tool = 'missing'",
                row => (Run: database.Dialect.ReadGuid(row, 0), Cause: $"{row.GetString(1)} with {row.GetString(2)}")
            );
            var failures = await QueryAsync(
                $"""
                SELECT detail, COUNT(*) FROM {journal} AND tool = 'model@1' AND code IS NOT NULL AND detail IS NOT NULL
                GROUP BY detail ORDER BY 2 DESC, detail
                """,
                row => (Detail: row.GetString(0), Count: row.GetInt64(1))
            );
            var causes = fallbacks.CountBy(one => one.Cause).Select(cause => $"{cause.Key}: {cause.Value}").Order(StringComparer.Ordinal);
            string[] lines =
            [
                .. models,
                .. failures.Take(3).Select(failure => $"Failed model calls ({failure.Count:N0}): {failure.Detail}"),
                $"Fallbacks to the rules: {fallbacks.DistinctBy(one => one.Run).Count()} of {runs.Length} tickets"
                    + (fallbacks.Count == 0 ? "." : $" got no usable answer from the model ({string.Join(", ", causes)})."),
            ];
            return (lines, failures.Select(failure => failure.Detail).FirstOrDefault(IsRefusal));
        }
        catch (Exception error) when (error is DbException or TimeoutException)
        {
            // A team's login may not read the journals of other teams' agents.
            return ([$"Tokens and fallbacks to the rules are not counted here ({error.Message}). The monitor shows them."], null);
        }

        Task<IReadOnlyList<T>> QueryAsync<T>(string sql, Func<DbDataReader, T> read) =>
            database.QueryAsync(new Statement(sql, ("runs", runs, ColumnKind.Uuid)), read);
    }

    private static bool IsRefusal(string detail) => Array.Exists(Refusals, refusal => detail.Contains(refusal, StringComparison.Ordinal));
}
