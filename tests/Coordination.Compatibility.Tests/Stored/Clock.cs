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
    /// <summary>Columns of the first release that are a moment; <see cref="StoredRelease"/> adds later ones. A test compares them with what is stored.</summary>
    public static readonly string[] Moments =
    [
        "agent_instance.last_seen_at",
        "agent_type.first_seen_at",
        "ballot.decided_at",
        "ballot.ends_at",
        "ballot.opened_at",
        "ballot_decision.decided_at",
        "ballot_record.at",
        "ballot_rejection.at",
        "dead_letter.expires_at",
        "dead_letter.parked_at",
        "dead_letter.settled_at",
        "decision_use.used_at",
        "effect.changed_at",
        "effect.created_at",
        "effect_guard.held_until",
        "inbox.received_at",
        "monitor_answer.at",
        "monitor_audit.at",
        "monitor_operation.created_at",
        "monitor_operation.ended_at",
        "monitor_operation.lease_until",
        "monitor_operation_item.at",
        "monitor_projection.changed_at",
        "monitor_projection.fill_at",
        "monitor_run.accepted_at",
        "monitor_run.deadline_at",
        "monitor_run.ended_at",
        "monitor_run.updated_at",
        "monitor_run.wait_ends_at",
        "outbox.created_at",
        "outbox.due_at",
        "outbox.expires_at",
        "outbox.handed_over_at",
        "redelivery.at",
        "run.accepted_at",
        "run.deadline_at",
        "run.ended_at",
        "run_history.at",
        "run_join.at",
        "run_rejection.at",
        "step_claim.claimed_at",
        "step_claim.created_at",
        "step_claim.expires_at",
    ];

    /// <summary>Moments that stay: the journal's hashes cover them, and nothing waits for them.</summary>
    public static readonly string[] Bound = ["effect_journal.at", "effect_journal.retry_at"];

    /// <summary>Columns with moments in their JSON: states, and envelopes with their deadlines.</summary>
    private static readonly string[] Texts =
    [
        "ballot.opening",
        "ballot.progress",
        "ballot_record.line",
        "dead_letter.meta",
        "outbox.meta",
        "run.ending",
        "run.steps",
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
        await using var connection = await database.OpenAsync();
        await using var unguarded = await database.UnguardAsync(connection);
        foreach (var table in database.Release.Moments.GroupBy(column => column.Split('.')[0]))
        {
            var changes = table.Select(column => column.Split('.')[1]).Select(column => $"{column} = {database.Later(column, seconds)}");
            await connection.ExecuteAsync($"UPDATE {database.Table(table.Key)} SET {string.Join(", ", changes)}");
        }
        foreach (var text in Texts.Select(column => column.Split('.')))
            await RewriteAsync(database, connection, text[0], text[1], value => Moved(value, seconds));
        await BindAsync(database, connection);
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
