using System.Data.Common;
using System.Text.RegularExpressions;

namespace Coordination.Host.Tests.SchemaFiles;

/// <summary>Reads the definitions of a SQLite database: tables with their indexes and triggers, then views.</summary>
internal static partial class SqliteCatalog
{
    private const string Query = """
        SELECT s.tbl_name, s.sql FROM sqlite_schema s JOIN sqlite_schema owner ON owner.name = s.tbl_name
        WHERE s.sql IS NOT NULL AND s.name NOT GLOB 'sqlite_*'
        ORDER BY owner.type, owner.name, s.name <> owner.name, s.type, s.name
        """;

    public static async Task<List<Definition>> ReadAsync(DbConnection connection) =>
        [
            .. (await Definition.QueryAsync(connection, Query))
                .GroupBy(row => row.Name, row => Format(row.Text) + ";")
                .Select(rows => new Definition(rows.Key, string.Join('\n', rows))),
        ];

    /// <summary>Gives each column of a table its own line. SQLite stores added columns on the line of the last one.</summary>
    private static string Format(string statement)
    {
        if (!statement.StartsWith("CREATE TABLE", StringComparison.Ordinal))
            return statement;
        var (open, close) = (statement.IndexOf('('), statement.LastIndexOf(')'));
        var columns = Column().Matches(statement[(open + 1)..close]).Select(column => "    " + column.Value.Trim());
        return $"{statement[..open].TrimEnd()} (\n{string.Join(",\n", columns)}\n{statement[close..]}";
    }

    /// <summary>The text up to the next comma that is outside quotes and parentheses.</summary>
    [GeneratedRegex(
        @"(?:'[^']*'|(?<depth>\()|(?<-depth>\))|[^,()']|(?(depth),|(?!)))+",
        RegexOptions.None,
        matchTimeoutMilliseconds: 10_000
    )]
    private static partial Regex Column();
}
