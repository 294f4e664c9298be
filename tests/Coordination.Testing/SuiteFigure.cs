using System.Globalization;

namespace Coordination.Testing;

/// <summary>How much work a test did. The runner adds up the figures in the output of an extended suite, and records them with its result.</summary>
public static class SuiteFigure
{
    private const string Prefix = "figure: ";

    /// <summary>Formats a line for the test's output, such as "figure: 316 faults".</summary>
    public static string Line(long count, string unit) => $"{Prefix}{count} {unit}";

    /// <summary>Adds up the lines of each unit, in the order of their first appearance.</summary>
    internal static IEnumerable<string> Totals(IEnumerable<string> outputs) =>
        from output in outputs
        from line in output.Split('\n', StringSplitOptions.TrimEntries)
        where line.StartsWith(Prefix, StringComparison.Ordinal)
        let words = line[Prefix.Length..].Split(' ', 2)
        group long.Parse(words[0], CultureInfo.InvariantCulture) by words[1] into counts
        select $"{counts.Sum():N0} {counts.Key}";
}
