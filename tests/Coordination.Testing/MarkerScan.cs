using System.Data.Common;
using System.Globalization;
using System.Text;
using Npgsql;

namespace Coordination.Testing;

/// <summary>Reads every row of every table that the database's catalog lists, so that no column can be forgotten.</summary>
public static class MarkerScan
{
    /// <summary>Returns the text, JSON, array and binary columns of a PostgreSQL database, as <c>table.column</c>.</summary>
    public static async Task<IReadOnlyList<string>> TextColumnsAsync(DbConnection connection) =>
        [.. (await ColumnsAsync(connection)).Where(column => column.IsText).Select(column => $"{column.Table}.{column.Name}")];

    /// <summary>Returns the columns that contain the marker in any case, as <c>table.column</c>.</summary>
    public static async Task<IReadOnlyList<string>> FindAsync(DbConnection connection, string marker) =>
        [
            .. (await RowsAsync(connection))
                .SelectMany(row => row)
                .Where(cell => cell.Value.Contains(marker, StringComparison.OrdinalIgnoreCase))
                .Select(cell => cell.Key)
                .Distinct(StringComparer.Ordinal),
        ];

    /// <summary>Returns all rows, each with its values by <c>table.column</c>.</summary>
    public static async Task<IReadOnlyList<Dictionary<string, string>>> RowsAsync(DbConnection connection)
    {
        List<Dictionary<string, string>> rows = [];
        foreach (var table in (await ColumnsAsync(connection)).GroupBy(column => column.Table, StringComparer.Ordinal))
        {
            var values = table.Select(column =>
                column.Type is "bytea" or "BLOB" ? $"\"{column.Name}\"" : $"CAST(\"{column.Name}\" AS text)"
            );
            var schema = connection is NpgsqlConnection ? "coordination" : "main";
            foreach (var row in await QueryAsync(connection, $"SELECT {string.Join(", ", values)} FROM {schema}.\"{table.Key}\""))
                rows.Add(table.Select(column => $"{table.Key}.{column.Name}").Zip(row).ToDictionary(StringComparer.Ordinal));
        }
        return rows;
    }

    public static async Task<IReadOnlyList<string[]>> QueryAsync(DbConnection connection, string sql)
    {
        await using var command = connection.CreateCommand();
        command.CommandText = sql;
        await using var reader = await command.ExecuteReaderAsync();
        List<string[]> rows = [];
        while (await reader.ReadAsync())
            rows.Add([.. Enumerable.Range(0, reader.FieldCount).Select(column => AsText(reader.GetValue(column)))]);
        return rows;
    }

    private static string AsText(object value) =>
        value is byte[] bytes ? Encoding.Latin1.GetString(bytes) : Convert.ToString(value, CultureInfo.InvariantCulture) ?? "";

    private static async Task<IEnumerable<Column>> ColumnsAsync(DbConnection connection)
    {
        const string Postgres = """
            SELECT c.relname, a.attname, t.typname FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid JOIN pg_type t ON t.oid = a.atttypid
            WHERE c.relnamespace = 'coordination'::regnamespace AND c.relkind IN ('r', 'p', 'm') AND NOT c.relispartition AND a.attnum > 0
            ORDER BY c.relname, a.attnum
            """;
        const string Sqlite =
            "SELECT t.name, c.name, c.type FROM sqlite_master t, pragma_table_xinfo(t.name) c WHERE t.type = 'table' AND c.hidden <> 1";
        return (await QueryAsync(connection, connection is NpgsqlConnection ? Postgres : Sqlite)).Select(row => new Column(
            row[0],
            row[1],
            row[2]
        ));
    }

    private sealed record Column(string Table, string Name, string Type)
    {
        public bool IsText => Type is not ("uuid" or "int2" or "int4" or "int8" or "float8" or "bool" or "timestamptz");
    }
}
