using System.CommandLine;
using System.Globalization;
using Coordination.Host.CommandLine;
using Coordination.Host.Serving;
using Coordination.Workers;

namespace Coordination.Host.Budgets;

/// <summary><c>spend</c>: breaks the cost of paid calls down.</summary>
internal static class SpendCommand
{
    private const int MaxDays = 3_660;

    public static Command Build(Terminal terminal)
    {
        var by = new Option<string[]>("--by")
        {
            Description = $"What to group by, separated by commas: {string.Join(", ", SpendQueries.Axes)}.",
            HelpName = "AXES",
            DefaultValueFactory = _ => ["agent"],
        };
        var since = new Option<string>("--since")
        {
            Description = "A number of UTC days including today, such as 7d, or the first day, such as 2026-01-31.",
            HelpName = "DAYS",
            DefaultValueFactory = _ => "7d",
        };
        var limit = CommonOptions.Limit();
        var command = new Command("spend", "Show what paid calls have cost, the most expensive group first, with the total.")
        {
            by,
            since,
            limit,
        }
            .WithNotes(
                "A cost is \"unknown\" if no call in the group has a known cost, \"at least\" if only some have, and \"about\" if it includes estimates.",
                "The total includes the groups beyond --limit. A call appears once a host has settled it, usually within a second."
            )
            .WithExamples(
                "coordination spend",
                "coordination spend --by team,model --since 30d",
                "coordination spend --by day --since 2026-01-01 --json"
            );
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                var arguments = invocation.Arguments;
                var (axes, most) = (Axes(arguments.GetValue(by)!), arguments.GetValue(limit));
                var first = FirstDay(arguments.GetValue(since)!, DateOnly.FromDateTime(TimeProvider.System.GetUtcNow().UtcDateTime));
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var found = await ReadAsync(axes, most + 1);
                var isTruncated = found.Count > most;
                // A second query could see calls that were settled in between, so the total comes from the rows where possible.
                var total = (isTruncated ? await ReadAsync([], 1) : found).Aggregate(Spend.None, (sum, one) => sum.Plus(one.Spend));
                var shown = found.Take(most).ToList();
                invocation.Output.Show(
                    new
                    {
                        since = first,
                        by = axes,
                        groups = shown.Select(one => new
                        {
                            keys = axes.Zip(one.Keys).ToDictionary(StringComparer.Ordinal),
                            spend = one.Spend,
                        }),
                        isTruncated,
                        total,
                    },
                    _ => Print(axes, shown, total, first, invocation.Output)
                );
                if (isTruncated)
                    invocation.Output.Note($"The first {most} groups are shown; --limit shows more. The total includes all.");
                return ExitCode.Ok;

                Task<IReadOnlyList<SpendGroup>> ReadAsync(IReadOnlyList<string> columns, int rows) =>
                    admin.Units.QueryAsync(
                        SpendQueries.By(admin.Units.Dialect, columns, new DateTimeOffset(first, TimeOnly.MinValue, TimeSpan.Zero), rows),
                        row => SpendQueries.Read(admin.Units.Dialect, columns, row),
                        cancellationToken
                    );
            }
        );
        return command;
    }

    /// <exception cref="CommandFailure">The text is neither a number of days nor a date up to today.</exception>
    public static DateOnly FirstDay(string text, DateOnly today)
    {
        if (DateOnly.TryParseExact(text, "yyyy-MM-dd", CultureInfo.InvariantCulture, DateTimeStyles.None, out var day))
            return day <= today ? day : throw new CommandFailure(ExitCode.Usage, $"--since {text} is in the future. Days are in UTC.");
        return
            text is [.. var digits, 'd']
            && int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var days)
            && days is >= 1 and <= MaxDays
            ? today.AddDays(1 - days)
            : throw new CommandFailure(
                ExitCode.Usage,
                $"--since '{Text.Bounded(text, 64)}' must be from 1d to {MaxDays}d, or a date such as 2026-01-31. Spend is summed by whole UTC days."
            );
    }

    private static List<string> Axes(string[] given)
    {
        var axes = given
            .SelectMany(list => list.ToLowerInvariant().Split(',', StringSplitOptions.TrimEntries))
            .Distinct(StringComparer.Ordinal)
            .ToList();
        return axes.Find(axis => !SpendQueries.Axes.Contains(axis, StringComparer.Ordinal)) is { } unknown
            ? throw new CommandFailure(
                ExitCode.Usage,
                $"--by '{Text.Bounded(unknown, 64)}' is unknown{Nearest.Hint(unknown, SpendQueries.Axes)}. It must be one of {string.Join(", ", SpendQueries.Axes)}."
            )
            : axes;
    }

    private static void Print(List<string> axes, List<SpendGroup> groups, Spend total, DateOnly first, Output output)
    {
        var table = Output.Table([.. axes, "cost", "tokens", "calls"]);
        foreach (var (keys, spend) in groups)
            table.AddTextRow([.. keys.Select(key => key ?? "(none)"), $"{spend}", $"{spend.Tokens}", $"{spend.Calls}"]);
        table.AddTextRow([.. axes.Select((_, column) => column == 0 ? "total" : ""), $"{total}", $"{total.Tokens}", $"{total.Calls}"]);
        output.Table(table, groups.Count, int.MaxValue, $"paid call since {first:O} (UTC)");
        if (groups.Count > 0)
            output.Note($"Since {first:O} (UTC).");
        if (total.IsPartial)
            output.Note(
                $"The cost of {total.UnknownCalls} call(s) is unknown, wholly or in part: a price was missing, or the provider reported no usage."
            );
    }
}
