using System.Data.Common;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>
/// Moves stored work on by the time it has lain in the repository, so that its deadlines are as far away as they were. It knows the tables of the release that wrote
/// them, and works on them before any migration.
/// </summary>
internal static partial class Clock
{
    /// <summary>Tables that are not moved like the others: hashes cover the journal's times, and metrics are aligned to whole minutes and hours.</summary>
    private static readonly string[] Excluded = ["effect_journal", "monitor_figure", "monitor_figure_feed"];

    /// <summary>Columns with moments in their JSON: states, and envelopes with their deadlines.</summary>
    private static readonly string[] Texts =
    [
        "backend_state.state",
        "ballot.opening",
        "ballot.progress",
        "ballot_record.line",
        "dead_letter.meta",
        "outbox.meta",
        "run.ending",
        "run.locks",
        "run.steps",
        "run_step.state",
        "step_claim.envelope",
    ];

    /// <summary>Every moment in a text. Its fraction of a second and its offset stay as they were written.</summary>
    public static string Moved(string text, long seconds) =>
        Moment()
            .Replace(
                text,
                found =>
                    DateTime
                        .ParseExact(found.Value, "s", CultureInfo.InvariantCulture)
                        .AddSeconds(seconds)
                        .ToString("s", CultureInfo.InvariantCulture)
            );

    public static async Task MoveAsync(StoredDatabase database, long seconds)
    {
        var moments = (await database.MomentsAsync()).Select(column => column.Split('.'));
        await using var connection = await database.OpenAsync();
        await using var unguarded = await database.UnguardAsync(connection);
        await connection.ExecuteAsync("BEGIN");
        var wholeDays = seconds - seconds % TimeSpan.SecondsPerDay;
        foreach (var table in moments.GroupBy(column => column[0], column => column[1]).ExceptBy(Excluded, table => table.Key))
        {
            var changes = table.Select(column => $"{column} = {database.Later(column, column == "day" ? wholeDays : seconds)}");
            await connection.ExecuteAsync($"UPDATE {database.Table(table.Key)} SET {string.Join(", ", changes)}");
        }
        var columns = await connection.QueryAsync(database.ColumnsQuery, row => row.GetString(0));
        foreach (var text in Texts.Intersect(columns).Select(column => column.Split('.')))
            await RewriteAsync(database, connection, text[0], text[1], value => Moved(value, seconds));
        await BindAsync(database, connection);
        if (database.Work is { Waits.Count: > 0 } or { Sdk: not null } or { Defaults: not null })
            await JournalClock.MoveAsync(database, connection, seconds);
        await connection.ExecuteAsync("COMMIT");
    }

    /// <summary>Computes the hashes of ballot records again, as the releases did, after their moments or team names were changed.</summary>
    public static async Task BindAsync(StoredDatabase database, DbConnection connection)
    {
        var lines = await connection.QueryAsync(
            $"SELECT hash, line FROM {database.Table("ballot_record")} ORDER BY ballot_id, seq",
            row => (Hash: row.GetString(0), Line: row.GetString(1))
        );
        var hashes = new Dictionary<string, string>(StringComparer.Ordinal);
        var before = "";
        foreach (var (hash, line) in lines)
        {
            before = line.StartsWith("""{"seq":1,""", StringComparison.Ordinal) ? new string('0', 64) : before;
            before = Convert.ToHexStringLower(SHA256.HashData([.. Convert.FromHexString(before), .. Encoding.UTF8.GetBytes(line)]));
            hashes[hash] = before;
        }
        foreach (var (table, column) in new[] { ("ballot_record", "hash"), ("ballot", "record_hash"), ("ballot", "progress") })
            await RewriteAsync(
                database,
                connection,
                table,
                column,
                value => Hash().Replace(value, h => hashes.GetValueOrDefault(h.Value, h.Value))
            );
    }

    private static async Task RewriteAsync(
        StoredDatabase database,
        DbConnection connection,
        string table,
        string column,
        Func<string, string> change
    )
    {
        var rows = await connection.QueryAsync(
            $"SELECT {database.RowText}, {column} FROM {database.Table(table)} WHERE {column} IS NOT NULL",
            row => (Row: row.GetString(0), Text: row.GetString(1))
        );
        foreach (var (row, text) in rows)
            await connection.ExecuteAsync(
                $"UPDATE {database.Table(table)} SET {column} = @text WHERE {database.IsRow}",
                ("text", change(text)),
                ("row", row)
            );
    }

    [GeneratedRegex(@"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d", RegexOptions.None, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex Moment();

    [GeneratedRegex("[0-9a-f]{64}", RegexOptions.None, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex Hash();
}
