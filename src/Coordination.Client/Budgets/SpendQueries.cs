using System.Data.Common;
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

        var columns = axes.Select(ColumnOf).ToList();
        var sums = "cost_micro_usd tokens calls unknown_calls estimated_calls"
            .Split(' ')
            .Select(column => $"CAST(coalesce(sum({column}), 0) AS bigint) AS {column}");
        var firstDay = BudgetRules.PeriodAt(BudgetPeriod.Day, since).Start;
        return sql.Statement(
            $"""
            SELECT {List(sums.Concat(columns))} FROM coordination.coord_v1_spend WHERE day >= {firstDay}
            {Sql.If(columns.Count > 0, $"GROUP BY {List(columns)}")}
            ORDER BY {List(columns.Prepend("1 DESC, 2 DESC"))} LIMIT {limit}
            """
        );

        static Sql List(IEnumerable<string> items) => Sql.Raw(string.Join(", ", items));
    }

    public static SpendGroup Read(SqlDialect sql, IReadOnlyList<string> axes, DbDataReader reader)
    {
        var row = new Row(sql, reader);
        return new SpendGroup(
            [.. axes.Select(axis => axis == "day" ? $"{row.Time("day"):yyyy-MM-dd}" : row.TextOrNull(ColumnOf(axis)))],
            new Spend(
                row.Long("cost_micro_usd"),
                row.Long("tokens"),
                row.Long("calls"),
                row.Long("unknown_calls"),
                row.Long("estimated_calls")
            )
        );
    }

    private static string ColumnOf(string axis) => axis == "agent" ? "agent_type" : axis;
}
