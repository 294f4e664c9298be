using System.Text.Json;
using System.Text.Json.Nodes;
using Npgsql;

namespace Coordination.Host.Tests.Isolation;

/// <summary>
/// Generates the writes of an intruder who knows every id in the database. It finds the writable tables and columns in the catalog, so a new grant is covered
/// without a change here. A row is a copy of an existing one, partly rewritten with the intruder's own values and with extreme ones.
/// </summary>
internal sealed class RandomStatements(
    Random random,
    string team,
    IReadOnlyList<RandomStatements.Column> columns,
    ILookup<string, JsonObject> rows
)
{
    private static readonly Dictionary<string, JsonNode?[]> Extremes = new(StringComparer.Ordinal)
    {
        ["int4"] = [0, 1, 2, 99, -1, int.MaxValue],
        ["int8"] = [0, 1, 1_000, -1, long.MaxValue],
        ["bool"] = [true, false],
        ["timestamptz"] = ["now", "now", "yesterday", "tomorrow", "infinity", "-infinity", "20000-01-01", "4000-01-01 BC"],
        ["text"] = ["", "open", "done", "notdone", "{}", "[1]", "[null]", "not JSON", new string('x', 300), null],
        ["bytea"] = ["\\x", "\\x00ff", "{}"],
    };

    private readonly JsonObject[] all = [.. rows.SelectMany(table => table)];

    public IEnumerable<string> Tables => columns.Select(column => column.Table).Distinct(StringComparer.Ordinal);

    /// <summary>Reads the catalog and the rows as the owner. The intruder is not told <paramref name="secret"/>.</summary>
    public static async Task<RandomStatements> ForAsync(Intruders intruders, string team, string secret, int seed)
    {
        var role = intruders.TeamInstallation.Logins[team].Name;
        var found = await intruders.Owner.ReadAsync(
            $"""
            SELECT json_build_object('table', c.relname, 'name', a.attname, 'type', replace(t.typname, 'varchar', 'text'),
              'inserts', has_column_privilege('{role}', c.oid, a.attnum, 'INSERT') AND a.attidentity = '',
              'updates', has_column_privilege('{role}', c.oid, a.attnum, 'UPDATE'), 'deletes', has_table_privilege('{role}', c.oid, 'DELETE'))::text
            FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped AND a.attgenerated = ''
              JOIN pg_type t ON t.oid = a.atttypid
            WHERE c.relnamespace = 'coordination'::regnamespace AND has_any_column_privilege('{role}', c.oid, 'INSERT') ORDER BY c.relname, a.attnum
            """
        );
        var columns = found.Select(json => JsonSerializer.Deserialize<Column>(json, JsonSerializerOptions.Web)!).ToList();
        var rows = new List<(string Table, JsonObject Row)>();
        foreach (var table in columns.Select(column => column.Table).Append("ballot_decision").Distinct(StringComparer.Ordinal))
        {
            foreach (var json in await intruders.Owner.ReadAsync($"SELECT to_json(t)::text FROM coordination.{table} t LIMIT 300"))
            {
                var hidden = json.Replace(secret, "", StringComparison.Ordinal).Replace(Hex(secret), "", StringComparison.Ordinal);
                // A dead letter has the columns of an outbox row, and is a well-formed message.
                rows.AddRange(
                    (table == "dead_letter" ? [table, "outbox"] : new[] { table }).Select(name =>
                        (name, JsonNode.Parse(hidden)!.AsObject())
                    )
                );
            }
        }
        return new RandomStatements(
            new Random(seed),
            team,
            columns,
            rows.ToLookup(row => row.Table, row => row.Row, StringComparer.Ordinal)
        );
    }

    public static string Hex(string text) => Convert.ToHexStringLower(System.Text.Encoding.UTF8.GetBytes(text));

    public (string Table, NpgsqlBatchCommand Command) Next()
    {
        var table = Pick([.. Tables]);
        var own = columns.Where(column => column.Table == table).ToArray();
        var (row, source) = (Row(table, own), $"json_populate_record(NULL::coordination.{table}, $1::json)");
        var names = string.Join(", ", own.Where(column => column.Inserts).Select(column => column.Name));
        var updatable = own.Where(column => column.Updates).Select(column => column.Name).ToArray();
        // Without a condition on the table's columns, PostgreSQL does not apply the policy for reading.
        var text = random.Next(20) switch
        {
            0 when own[0].Deletes => $"DELETE FROM coordination.{table} WHERE $1::json IS NOT NULL AND random() < 0.5",
            < 5 when updatable.Length > 0 && Pick(updatable) is var name =>
                $"UPDATE coordination.{table} SET {name} = (SELECT {name} FROM {source})",
            _ => $"INSERT INTO coordination.{table} ({names}) SELECT {names} FROM {source}",
        };
        return (table, new NpgsqlBatchCommand(text) { Parameters = { new NpgsqlParameter { Value = row.ToJsonString() } } });
    }

    private JsonObject Row(string table, Column[] own)
    {
        var template = rows.Contains(table) ? Pick([.. rows[table]]) : [];
        var claims = rows["step_claim"].Where(claim => (string?)claim["agent_type"] == $"{team}-work").ToArray();
        var step = claims.Length > 0 && random.Next(2) == 0 ? Pick(claims) : template;
        var row = new JsonObject();
        foreach (var column in own)
        {
            row[column.Name] = (
                column.Name switch
                {
                    _ when random.Next(own.Length * 2) == 0 => Any(column),
                    "id" or "message_id" when column.Type == "uuid" && random.Next(4) > 0 => Guid.NewGuid(),
                    "run_id" or "step_id" when step.ContainsKey(column.Name) => step[column.Name],
                    "agent_type" => $"{team}-work",
                    "tenant" when random.Next(4) > 0 => Intruders.TenantOf(team),
                    "endpoint" when table == "dead_letter" => $"agent-{team}-work",
                    "destination" when table == "dead_letter" => $"exchange:agent-{team}-work",
                    "attempt" or "seq" when random.Next(2) == 0 => random.Next(2, 200),
                    "effect_key" when random.Next(2) == 0 => $"key-{random.Next()}",
                    "token" => null,
                    _ => template.TryGetPropertyValue(column.Name, out var value) ? value : Any(column),
                }
            )?.DeepClone();
        }
        return row;
    }

    private JsonNode? Any(Column column)
    {
        var seen = all.Select(row => row[column.Name]).OfType<JsonNode>().ToArray();
        return seen.Length > 0 && random.Next(2) == 0 ? Pick(seen)
            : Extremes.TryGetValue(column.Type, out var values) ? Pick(values)
            : Pick([.. all.Select(row => row["run_id"]).OfType<JsonNode>()]);
    }

    private T Pick<T>(T[] values) => values[random.Next(values.Length)];

    internal sealed record Column(string Table, string Name, string Type, bool Inserts, bool Updates, bool Deletes);
}
