using System.Globalization;
using System.Security.Cryptography;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>A worker's access to its team's state of a backend. On PostgreSQL two functions take the team from the login.</summary>
internal sealed class BackendStore(IUnitOfWorkFactory units)
{
    private readonly SqlDialect sql = units.Dialect;

    public bool IsEmbedded => sql.IsEmbedded;

    public async Task<BackendRow> ReadAsync(string name, CancellationToken cancellationToken) =>
        (
            await units.QueryAsync(
                new Statement(
                    sql.IsEmbedded
                        ? $"""
                        SELECT {sql.Now}, '', s.version, s.state, (SELECT settings FROM backend WHERE name = @name), NULL
                        FROM (SELECT 1) LEFT JOIN backend_state s ON s.name = @name
                        """
                        : "SELECT * FROM coordination.backend_read(@name)",
                    ("name", name, ColumnKind.Text)
                ),
                row => new BackendRow(sql.ReadTime(row, 0), row.GetString(1))
                {
                    Version = row.IsDBNull(2) ? 0 : row.GetInt64(2),
                    State = row.IsDBNull(3) ? new BackendState() : BackendJson.State(row.GetString(3)),
                    Set = row.IsDBNull(4) ? null : BackendJson.Settings(row.GetString(4)),
                    Others = row.IsDBNull(5) ? [] : [.. row.GetString(5).Split(',').Select(DemandIn)],
                },
                cancellationToken
            )
        )[0];

    /// <summary>Stores a decision. Returns false if the state has changed since it was read as <paramref name="version"/>.</summary>
    public async Task<bool> TryWriteAsync(string name, long version, BackendDecision decision, CancellationToken cancellationToken)
    {
        StatementParameter[] values =
        [
            ("name", name, ColumnKind.Text),
            ("expected", version, ColumnKind.Int64),
            // A counter would repeat its values after an operator's reset.
            ("version", BitConverter.ToInt64(RandomNumberGenerator.GetBytes(8)) | 1, ColumnKind.Int64),
            ("state", BackendJson.Write(decision.State), ColumnKind.Text),
            ("wanted", (long)decision.Demand.Wanted, ColumnKind.Int64),
            ("held", (long)decision.Demand.Held, ColumnKind.Int64),
        ];
        if (!sql.IsEmbedded)
        {
            var call = new Statement("SELECT coordination.backend_write(@name, @expected, @version, @state, @wanted, @held)", values);
            return (await units.QueryAsync(call, row => row.GetBoolean(0), cancellationToken))[0];
        }

        if (version == 0)
        {
            await units.ExecuteAsync(
                new Statement(
                    $"DELETE FROM backend_state WHERE changed_at < {sql.NowPlus("@age")}",
                    ("age", -(long)TimeSpan.FromDays(7).TotalMilliseconds, ColumnKind.Int64)
                ),
                cancellationToken
            );
        }

        var write =
            version == 0
                ? $"INSERT INTO backend_state SELECT @name, '', @version, @state, @wanted, @held, {sql.Now} WHERE @expected = 0 ON CONFLICT DO NOTHING"
                : $"UPDATE backend_state SET version = @version, state = @state, wanted = @wanted, held = @held, changed_at = {sql.Now} WHERE name = @name AND version = @expected";
        return await units.ExecuteAsync(new Statement(write, values), cancellationToken) > 0;
    }

    private static TeamDemand DemandIn(string text)
    {
        var parts = text.Split(' ');
        return new TeamDemand(
            parts[0],
            int.Parse(parts[1], CultureInfo.InvariantCulture),
            int.Parse(parts[2], CultureInfo.InvariantCulture)
        );
    }
}
