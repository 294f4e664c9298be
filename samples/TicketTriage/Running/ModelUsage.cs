using System.Data.Common;
using Coordination.Persistence;

namespace TicketTriage.Running;

/// <summary>
/// What the runs asked of models, and how often an agent fell back to its rules. It comes from the journal's view, so it includes the work of other processes
/// and of earlier starts.
/// </summary>
public static class ModelUsage
{
    /// <summary>One line for each model, for each of the most frequent errors, and for the fallbacks.</summary>
    public static async Task<IReadOnlyList<string>> DescribeAsync(IUnitOfWorkFactory database, Guid[] runs)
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
                GROUP BY detail ORDER BY 2 DESC, detail LIMIT 3
                """,
                row => $"Failed model calls ({row.GetInt64(1):N0}): {row.GetString(0)}"
            );
            var causes = fallbacks.CountBy(one => one.Cause).Select(cause => $"{cause.Key}: {cause.Value}").Order(StringComparer.Ordinal);
            return
            [
                .. models,
                .. failures,
                $"Fallbacks to the rules: {fallbacks.DistinctBy(one => one.Run).Count()} of {runs.Length} tickets"
                    + (fallbacks.Count == 0 ? "." : $" got no usable answer from the model ({string.Join(", ", causes)})."),
            ];
        }
        catch (Exception error) when (error is DbException or TimeoutException)
        {
            // A team's login may not read the journals of other teams' agents.
            return [$"Tokens and fallbacks to the rules are not counted here ({error.Message}). The monitor shows them."];
        }

        Task<IReadOnlyList<T>> QueryAsync<T>(string sql, Func<DbDataReader, T> read) =>
            database.QueryAsync(new Statement(sql, ("runs", runs, ColumnKind.Uuid)), read);
    }
}
