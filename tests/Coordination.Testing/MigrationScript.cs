using System.Text.RegularExpressions;

namespace Coordination.Testing;

public static partial class MigrationScript
{
    /// <summary>
    /// Npgsql's provider wraps the creation of its history table in a block that tolerates concurrent creators. That block belongs to no
    /// migration, so this keeps only the two statements inside it.
    /// </summary>
    public static string Normalized(string script) => HistoryBlock().Replace(script.ReplaceLineEndings("\n"), "${schema}\n${table}");

    [GeneratedRegex(
        @"DO \$EFHistory\$.*?(?<schema>DO \$EF\$.*?END \$EF\$;).*?(?<table>CREATE TABLE IF NOT EXISTS.*?\n\);).*?END \$EFHistory\$;",
        RegexOptions.Singleline | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 10_000
    )]
    private static partial Regex HistoryBlock();
}
