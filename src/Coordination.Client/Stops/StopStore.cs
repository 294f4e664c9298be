using System.Data.Common;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>The table <c>fleet_stop</c>.</summary>
internal sealed class StopStore(IUnitOfWorkFactory units)
{
    private const int Most = 1_000;
    private readonly SqlDialect sql = units.Dialect;
    private readonly string table = units.Dialect.Table("fleet_stop");

    /// <summary>Returns an SQL condition that is true if no stop in force covers the scopes in the given parameter.</summary>
    public static string None(SqlDialect sql, string scopes) =>
        $"NOT EXISTS (SELECT 1 FROM {sql.Table("fleet_stop")} AS h WHERE h.ended_at IS NULL AND (h.ends_at IS NULL OR h.ends_at > {sql.Now}) AND {sql.Contains(scopes, "h.covers")})";

    /// <summary>Returns the database clock and the latest 1,000 stops, which may affect current runs, the newest first.</summary>
    public async Task<(DateTimeOffset Now, IReadOnlyList<FleetStop> Stops)> ReadAsync(CancellationToken cancellationToken)
    {
        var rows = await units.QueryAsync(
            new Statement(
                $"""
                SELECT clock.now, h.id, h.covers, h.set_by, h.note, h.set_at, h.ends_at, h.ended_at, h.ended_by, h.run_id
                FROM (SELECT {sql.Now} AS now) AS clock LEFT JOIN {table} AS h ON TRUE ORDER BY h.set_at DESC LIMIT {Most}
                """
            ),
            row => (Now: sql.ReadTime(row, 0), Stop: row.IsDBNull(1) ? null : Read(row)),
            cancellationToken
        );
        return (rows[0].Now, [.. rows.Select(row => row.Stop).OfType<FleetStop>()]);
    }

    /// <summary>Reads the stops, or returns none if the table is missing: a host that only orchestrates runs need not have the workers' tables.</summary>
    public async Task<(DateTimeOffset Now, IReadOnlyList<FleetStop> Stops)> ReadIfThereAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await ReadAsync(cancellationToken);
        }
        catch (DbException error) when (sql.IsMissingTable(error))
        {
            return (DateTimeOffset.UnixEpoch, []);
        }
    }

    private FleetStop Read(DbDataReader row) =>
        new()
        {
            Id = sql.ReadGuid(row, 1),
            Covers = row.GetString(2).Trim('\n'),
            SetBy = row.GetString(3),
            Note = row.IsDBNull(4) ? null : row.GetString(4),
            SetAt = sql.ReadTime(row, 5),
            EndsAt = row.IsDBNull(6) ? null : sql.ReadTime(row, 6),
            EndedAt = row.IsDBNull(7) ? null : sql.ReadTime(row, 7),
            EndedBy = row.IsDBNull(8) ? null : row.GetString(8),
            RunId = row.IsDBNull(9) ? null : sql.ReadGuid(row, 9),
        };

    /// <summary>Inserts a stop. Returns false if the id already exists.</summary>
    public async Task<bool> AddAsync(
        Guid id,
        string scope,
        Guid? runId,
        string by,
        string? note,
        TimeSpan? length,
        CancellationToken cancellationToken
    ) =>
        await units.ExecuteAsync(
            new Statement(
                $"""
                INSERT INTO {table} (id, covers, run_id, set_by, note, set_at, ends_at)
                VALUES (@id, @covers, @run, @by, @note, {sql.Now}, {(length is null ? "NULL" : sql.NowPlus("@length"))})
                ON CONFLICT (id) DO NOTHING
                """,
                [
                    ("id", id, ColumnKind.Uuid),
                    ("covers", StopScopes.Line(scope), ColumnKind.Text),
                    ("run", runId, ColumnKind.Uuid),
                    ("by", by, ColumnKind.Text),
                    ("note", note, ColumnKind.Text),
                    .. length is { } time
                        ? [("length", (long)time.TotalMilliseconds, ColumnKind.Int64)]
                        : Array.Empty<StatementParameter>(),
                ]
            ),
            cancellationToken
        ) > 0;

    /// <summary>Ends a stop. Returns false if it has already ended or does not exist.</summary>
    public async Task<bool> EndAsync(Guid id, string by, CancellationToken cancellationToken) =>
        await units.ExecuteAsync(
            new Statement(
                $"UPDATE {table} SET ended_at = {sql.Now}, ended_by = @by WHERE id = @id AND ended_at IS NULL AND (ends_at IS NULL OR ends_at > {sql.Now})",
                ("id", id, ColumnKind.Uuid),
                ("by", by, ColumnKind.Text)
            ),
            cancellationToken
        ) > 0;

    /// <summary>Returns the registered owner of each agent type.</summary>
    public async Task<IReadOnlyDictionary<string, string>> OwnersAsync(CancellationToken cancellationToken)
    {
        try
        {
            var rows = await units.QueryAsync(
                new Statement($"SELECT agent_type, owner FROM {sql.Table("agent_type")} WHERE owner IS NOT NULL"),
                row => (Type: row.GetString(0), Owner: row.GetString(1)),
                cancellationToken
            );
            return rows.ToDictionary(row => row.Type, row => row.Owner, StringComparer.Ordinal);
        }
        catch (DbException error) when (sql.IsMissingTable(error))
        {
            return new Dictionary<string, string>(0, StringComparer.Ordinal);
        }
    }

    /// <summary>Returns the run with this id, or the run that its submission joined; null if there is none.</summary>
    public async Task<StoppableRun?> RunAsync(Guid runId, CancellationToken cancellationToken) =>
        await units.QueryAsync(
            new Statement(
                $"SELECT COALESCE(joined_run_id, run_id), transaction_id, status FROM {sql.Table("coord_v1_runs")} WHERE run_id = @run",
                ("run", runId, ColumnKind.Uuid)
            ),
            row => new StoppableRun(sql.ReadGuid(row, 0), sql.ReadGuid(row, 1), row.GetString(2)),
            cancellationToken
        )
            is [var run, ..]
            ? run
            : null;

    /// <summary>Whether the run, or optionally any run of its tree, is still active: it has not ended, or a step is being compensated.</summary>
    public async Task<bool> GoesOnAsync(Guid runId, bool withTree, CancellationToken cancellationToken)
    {
        var (child, tree) = (sql.Table("coord_v1_children"), "SELECT @run AS run_id");
        if (withTree)
        {
            var root = $"COALESCE((SELECT root_run_id FROM {child} WHERE run_id = @run), @run)";
            tree = $"SELECT {root} AS run_id UNION SELECT run_id FROM {child} WHERE root_run_id = {root}";
        }

        var rows = await units.QueryAsync(
            new Statement(
                $"""
                SELECT 1 FROM ({tree}) AS t JOIN {sql.Table("coord_v1_runs")} AS r ON r.run_id = t.run_id WHERE r.ended_at IS NULL
                  OR EXISTS (
                  SELECT 1 FROM {sql.Table("coord_v1_steps")} AS s WHERE s.run_id = r.run_id
                    AND s.status IN ('compensating', 'compensation-wait')) LIMIT 1
                """,
                ("run", runId, ColumnKind.Uuid)
            ),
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
