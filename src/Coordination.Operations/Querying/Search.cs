using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>Case-insensitive text search in columns.</summary>
internal static class Search
{
    /// <summary>Returns a LIKE pattern, or null if there is nothing to search for.</summary>
    private static string? Pattern(string? text) =>
        string.IsNullOrWhiteSpace(text)
            ? null
            : "%"
                + text.Trim()
                    .ToLowerInvariant()
                    .Replace("\\", "\\\\", StringComparison.Ordinal)
                    .Replace("%", "\\%", StringComparison.Ordinal)
                    .Replace("_", "\\_", StringComparison.Ordinal)
                + "%";

    /// <summary>Returns the condition that one of the columns contains the text, or null if there is nothing to search for.</summary>
    public static Sql? In(string? text, params IReadOnlyList<string> columns)
    {
        if (Pattern(text) is not { } pattern)
            return null;
        var tests = Sql.Join(" OR ", columns.Select(Sql.Raw).Select(column => (Sql)$"lower({column}) LIKE {pattern} ESCAPE '\\'"));
        return $"({tests})";
    }
}
