using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>A sum of the spend report. Its keys are in the order of the requested axes; null stands for no team, owner or requester.</summary>
internal sealed record SpendGroup(IReadOnlyList<string?> Keys, Spend Spend);

/// <summary>Breaks the settled daily sums down, for the command line and the monitor.</summary>
internal static class SpendQueries
{
    public static IReadOnlyList<string> Axes { get; } = ["agent", "model", "team", "owner", "tenant", "requester", "day"];

    /// <summary>Builds the query for the UTC days from <paramref name="since"/>, the most expensive group first. Without axes it returns the total.</summary>
    /// <exception cref="ArgumentException">An axis is unknown.</exception>
    public static Statement By(SqlDialect sql, IReadOnlyList<string> axes, DateTimeOffset since, int limit)
    {
        if (axes.FirstOrDefault(axis => !Axes.Contains(axis)) is { } unknown)
        {
            throw new ArgumentException(
                $"Spend cannot be grouped by '{Text.Bounded(unknown, 64)}'{Nearest.Hint(unknown, Axes)}. The axes are {string.Join(", ", Axes)}.",
                nameof(axes)
            );
        }

        var columns = axes.Select(axis => axis == "agent" ? "agent_type" : axis).ToList();
        var sums = "cost_micro_usd tokens calls unknown_calls estimated_calls"
            .Split(' ')
            .Select(column => $"CAST(coalesce(sum({column}), 0) AS bigint)");
        return new Statement(
            $"""
            SELECT {string.Join(", ", sums.Concat(columns))} FROM {sql.Table("coord_v1_spend")} WHERE day >= @since
            {(columns.Count == 0 ? "" : $"GROUP BY {string.Join(", ", columns)}")}
              ORDER BY {string.Join(", ", columns.Prepend("1 DESC, 2 DESC"))} LIMIT @limit
            """,
            ("since", BudgetRules.PeriodAt(BudgetPeriod.Day, since).Start, ColumnKind.Time),
            ("limit", limit, ColumnKind.Int32)
        );
    }

    public static SpendGroup Read(SqlDialect sql, IReadOnlyList<string> axes, System.Data.Common.DbDataReader row) =>
        new(
            [
                .. axes.Select(
                    (axis, i) =>
                        row.IsDBNull(5 + i) ? null
                        : axis == "day" ? $"{sql.ReadTime(row, 5 + i):yyyy-MM-dd}"
                        : row.GetString(5 + i)
                ),
            ],
            new Spend(row.GetInt64(0), row.GetInt64(1), row.GetInt64(2), row.GetInt64(3), row.GetInt64(4))
        );
}
