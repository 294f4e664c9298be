namespace Coordination.Persistence;

/// <summary>The expressions and short statements that PostgreSQL and SQLite write differently.</summary>
internal static class SqlFragments
{
    /// <summary>A condition that a text begins with the prefix, which an index on the text can serve.</summary>
    public static Sql StartsWith(this SqlDialect dialect, Sql text, string? prefix) =>
        dialect.IsSqlite
            ? (Sql)$"{text} >= {prefix} AND substr({text}, 1, length({prefix})) = {prefix}"
            : (Sql)$"starts_with({text}, {prefix})";

    public static Sql ContainsBytes(this SqlDialect dialect, Sql whole, byte[] part) =>
        dialect.IsSqlite ? (Sql)$"instr({whole}, {part}) > 0" : (Sql)$"position({part} IN {whole}) > 0";

    /// <summary>The number of whole milliseconds from a time column until <paramref name="end"/>.</summary>
    public static Sql MillisecondsBetween(this SqlDialect dialect, Sql start, DateTimeOffset end) =>
        dialect.IsSqlite
            ? (Sql)$"(({end} - {start}) / 1000)"
            : (Sql)$"CAST(floor(extract(epoch FROM CAST({end} AS timestamptz) - {start}) * 1000) AS bigint)";

    /// <summary>The number of whole hours from a time column until <paramref name="end"/>.</summary>
    public static Sql HoursBetween(this SqlDialect dialect, Sql start, DateTimeOffset end) =>
        dialect.IsSqlite
            ? (Sql)$"(({end} - {start}) / 3600000000)"
            : (Sql)$"CAST(floor(extract(epoch FROM CAST({end} AS timestamptz) - {start}) / 3600) AS integer)";

    /// <summary>The member of a text that holds a JSON object, as text. The name must never be a user's text.</summary>
    public static Sql JsonMember(Sql json, string name) => $"({AsJson(json)} ->> '{Sql.Raw(name)}')";

    /// <summary>A row source with the elements of a text that holds a JSON array, in the column <c>value</c>.</summary>
    public static Sql JsonElements(Sql json) => $"{Either("json_array_elements_text", "json_each")}({AsJson(json)})";

    /// <summary>Changes PostgreSQL's settings for the rest of the transaction. It does nothing on SQLite.</summary>
    public static async Task SetLocalAsync(
        this IUnitOfWork work,
        IEnumerable<(string Name, string Value)> settings,
        CancellationToken cancellationToken
    )
    {
        if (work.Dialect.IsSqlite)
        {
            return;
        }

        var calls = Sql.Join(", ", settings.Select(setting => (Sql)$"set_config({setting.Name}, {setting.Value}, TRUE)"));
        await work.QueryAsync($"SELECT {calls}", _ => 1, cancellationToken);
    }

    private static Sql AsJson(Sql text) => $"{Either("CAST(", "(")}{text}{Either(" AS json)", ")")}";

    private static Sql Either(string postgres, string sqlite) => Sql.Of(dialect => dialect.IsSqlite ? sqlite : postgres);
}
