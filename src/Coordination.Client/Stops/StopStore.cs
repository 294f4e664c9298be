using System.Data.Common;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>The table <c>fleet_stop</c>.</summary>
internal sealed class StopStore(IUnitOfWorkFactory units)
{
    private const int Most = 1_000;

    /// <summary>Returns an SQL condition that is true if no stop in force covers the scopes in the given parameter.</summary>
    public static string None(SqlDialect sql, string scopes) =>
        $"NOT EXISTS (SELECT 1 FROM {sql.Table("fleet_stop")} AS h WHERE h.ended_at IS NULL AND (h.ends_at IS NULL OR h.ends_at > {sql.Now}) AND {sql.Contains(scopes, "h.covers")})";

    /// <summary>Returns the database clock and the latest 1,000 stops, which may affect current runs, the newest first.</summary>
    public async Task<(DateTimeOffset Now, IReadOnlyList<FleetStop> Stops)> ReadAsync(CancellationToken cancellationToken)
    {
        var rows = await units.QueryAsync(
            $"""
            SELECT clock.now, h.id, h.covers, h.set_by, h.note, h.set_at, h.ends_at, h.ended_at, h.ended_by, h.run_id
            FROM (SELECT {Sql.Now} AS now) AS clock LEFT JOIN coordination.fleet_stop AS h ON TRUE ORDER BY h.set_at DESC LIMIT {Most:literal}
            """,
            row => (Now: row.Time("now"), Stop: row.IsNull("id") ? null : Read(row)),
            cancellationToken
        );
        return (rows[0].Now, [.. rows.Select(row => row.Stop).OfType<FleetStop>()]);
    }

    /// <summary>Reads the stops, or returns none if the table is missing.</summary>
    public async Task<(DateTimeOffset Now, IReadOnlyList<FleetStop> Stops)> ReadIfThereAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await ReadAsync(cancellationToken);
        }
        catch (DbException error) when (units.Dialect.IsMissingTable(error))
        {
            // A program with only the store and the clients checks the deadlines of its messages without this table.
            return (DateTimeOffset.UnixEpoch, []);
        }
    }

    private static FleetStop Read(Row row) =>
        new()
        {
            Id = row.Id("id"),
            Covers = row.Text("covers").Trim('\n'),
            SetBy = row.Text("set_by"),
            Note = row.TextOrNull("note"),
            SetAt = row.Time("set_at"),
            EndsAt = row.TimeOrNull("ends_at"),
            EndedAt = row.TimeOrNull("ended_at"),
            EndedBy = row.TextOrNull("ended_by"),
            RunId = row.IdOrNull("run_id"),
        };

    /// <summary>Inserts a stop. Returns false if the id already exists.</summary>
    public static async Task<bool> AddAsync(
        IUnitOfWork work,
        Guid id,
        string scope,
        Guid? runId,
        string by,
        string? note,
        TimeSpan? length,
        CancellationToken cancellationToken
    )
    {
        var endsAt = length is { } time ? (Sql)$"{time:fromNow}" : (Sql)$"NULL";
        Sql insert = $"""
            INSERT INTO coordination.fleet_stop (id, covers, run_id, set_by, note, set_at, ends_at)
            VALUES ({id}, {StopScopes.Line(scope)}, {runId}, {by}, {note}, {Sql.Now}, {endsAt}) ON CONFLICT (id) DO NOTHING RETURNING 1
            """;
        return await work.QueryAsync(insert, _ => 1, cancellationToken) is [_];
    }

    /// <summary>Reads a stop through a unit of work. On SQLite, only the unit sees the rows of other units that share its commit.</summary>
    public static async Task<FleetStop?> FindAsync(IUnitOfWork work, Guid id, CancellationToken cancellationToken) =>
        await work.QueryAsync(
            $"SELECT id, covers, set_by, note, set_at, ends_at, ended_at, ended_by, run_id FROM coordination.fleet_stop WHERE id = {id}",
            Read,
            cancellationToken
        )
            is [var stop]
            ? stop
            : null;

    /// <summary>Ends a stop. Returns false if it has already ended or does not exist.</summary>
    public static async Task<bool> EndAsync(IUnitOfWork work, Guid id, string by, CancellationToken cancellationToken) =>
        await work.QueryAsync(
            $"""
            UPDATE coordination.fleet_stop SET ended_at = {Sql.Now}, ended_by = {by}
            WHERE id = {id} AND ended_at IS NULL AND (ends_at IS NULL OR ends_at > {Sql.Now}) RETURNING 1
            """,
            _ => 1,
            cancellationToken
        )
            is [_];

    /// <summary>Returns the registered owner of each agent type.</summary>
    public async Task<IReadOnlyDictionary<string, string>> OwnersAsync(CancellationToken cancellationToken)
    {
        var rows = await units.QueryAsync(
            $"SELECT agent_type, owner FROM coordination.agent_type WHERE owner IS NOT NULL",
            row => (Type: row.Text("agent_type"), Owner: row.Text("owner")),
            cancellationToken
        );
        return rows.ToDictionary(row => row.Type, row => row.Owner, StringComparer.Ordinal);
    }

    /// <summary>Returns the run with this id, or the run that its submission joined; null if there is none.</summary>
    public async Task<StoppableRun?> RunAsync(Guid runId, CancellationToken cancellationToken) =>
        await units.QueryAsync(
            $"SELECT COALESCE(joined_run_id, run_id) AS id, transaction_id, status FROM coordination.coord_v1_runs WHERE run_id = {runId}",
            row => new StoppableRun(row.Id("id"), row.Id("transaction_id"), row.Text("status")),
            cancellationToken
        )
            is [var run, ..]
            ? run
            : null;

    /// <summary>Whether the run, or optionally any run of its tree, is still active: it has not ended, or a step is being compensated.</summary>
    public async Task<bool> GoesOnAsync(Guid runId, bool withTree, CancellationToken cancellationToken)
    {
        Sql tree = $"SELECT {runId} AS run_id";
        if (withTree)
        {
            Sql root = $"COALESCE((SELECT root_run_id FROM coordination.coord_v1_children WHERE run_id = {runId}), {runId})";
            tree = $"SELECT {root} AS run_id UNION SELECT run_id FROM coordination.coord_v1_children WHERE root_run_id = {root}";
        }

        var rows = await units.QueryAsync(
            $"""
            SELECT 1 FROM ({tree}) AS t JOIN coordination.coord_v1_runs AS r ON r.run_id = t.run_id
            WHERE r.ended_at IS NULL OR EXISTS (
              SELECT 1 FROM coordination.coord_v1_steps AS s WHERE s.run_id = r.run_id AND s.status IN ('compensating', 'compensation-wait'))
            LIMIT 1
            """,
            row => 1,
            cancellationToken
        );
        return rows.Count > 0;
    }
}

/// <summary>A run that is the target of a stop.</summary>
/// <param name="RunId">Its id.</param>
/// <param name="TransactionId">The id that all runs of its tree share.</param>
/// <param name="Status">Its status as the view shows it.</param>
internal sealed record StoppableRun(Guid RunId, Guid TransactionId, string Status);
