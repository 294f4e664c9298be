using System.Data.Common;
using Coordination.Contracts;
using Coordination.Persistence;

namespace Coordination.Workers;

/// <summary>The table <c>fleet_stop</c>.</summary>
internal sealed class StopStore(IUnitOfWorkFactory units)
{
    private const int Most = 1_000;
    private readonly SqlDialect sql = units.Dialect;
    private readonly string table = units.Dialect.Table("fleet_stop");

    /// <summary>Returns an SQL condition that is true if no stop in force covers the scopes in the given parameter.</summary>
    public static string None(SqlDialect sql, string places) =>
        $"NOT EXISTS (SELECT 1 FROM {sql.Table("fleet_stop")} AS h WHERE h.ended_at IS NULL AND (h.ends_at IS NULL OR h.ends_at > {sql.Now}) AND {sql.Contains(places, "h.covers")})";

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
        string place,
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
                    ("covers", StopPlaces.Line(place), ColumnKind.Text),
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

    /// <summary>
    /// Waits for all intent commits that are already in progress; each of them locks its claim. One statement checks the unlocked claims. The locked ones are awaited one
    /// at a time, so that this method holds no lock while it waits for another.
    /// </summary>
    /// <param name="of">The claims to check; null means all.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    /// <returns>The claims that were locked.</returns>
    public async Task<IReadOnlyList<Guid>> PassIntentsAsync(IReadOnlyList<Guid>? of, CancellationToken cancellationToken)
    {
        var claims = sql.Table("step_claim");
        var running = of ?? await IdsAsync($"SELECT id FROM {claims} WHERE state = 'open' AND owner IS NOT NULL", [], cancellationToken);
        var free = await IdsAsync(
            $"SELECT id FROM {claims} WHERE {sql.AnyOf("id", "@ids")} {sql.ForUpdateSkipLocked}",
            [("ids", running.ToArray(), ColumnKind.Uuid)],
            cancellationToken
        );
        IReadOnlyList<Guid> held = [.. running.Except(free)];
        foreach (var one in held)
        {
            await IdsAsync($"SELECT id FROM {claims} WHERE id = @id {sql.ForUpdate}", [("id", one, ColumnKind.Uuid)], cancellationToken);
        }

        return held;
    }

    // Detached: a caller's synchronization context must not keep a transaction open.
    private Task<IReadOnlyList<Guid>> IdsAsync(string text, StatementParameter[] parameters, CancellationToken cancellationToken) =>
        Detached.Invoke(async () =>
        {
            await using var work = units.Create();
            var ids = await work.QueryAsync(new Statement(text, parameters), row => sql.ReadGuid(row, 0), cancellationToken);
            await work.CommitAsync(cancellationToken);
            return ids;
        });

    /// <summary>Returns the admitted, unfinished calls in a scope, for claims that have an owner, even one that has crashed.</summary>
    public async Task<IReadOnlyList<CallUnderWay>> CallsAsync(string place, CancellationToken cancellationToken)
    {
        var (claims, journal) = (sql.Table("step_claim"), sql.Table("effect_journal"));
        var owners = StopPlaces.IsOwner(place) ? await OwnersAsync(cancellationToken) : NoOwners;
        var calls = await units.QueryAsync(
            new Statement(
                $"""
                SELECT c.tenant, c.agent_type, c.envelope, j.run_id, j.step_id, j.tool, j.effect_key, j.at, j.worker,
                  CASE WHEN j.tool LIKE 'model@%' THEN j.args END
                FROM {claims} AS c JOIN {journal} AS j ON j.run_id = c.run_id AND j.step_id = c.step_id AND j.kind = '{JournalKind.Intent}'
                WHERE c.state = 'open' AND c.owner IS NOT NULL AND NOT EXISTS (SELECT 1 FROM {journal} AS o
                  WHERE o.run_id = j.run_id AND o.effect_key = j.effect_key AND o.kind = '{JournalKind.Outcome}' AND o.seq > j.seq)
                ORDER BY j.at
                """
            ),
            row =>
                (
                    Places: Places(
                        row.GetString(0),
                        row.GetString(1),
                        owners.GetValueOrDefault(row.GetString(1)),
                        row.GetString(2),
                        sql.ReadGuid(row, 3)
                    ) + StopPlaces.OfCall(Text(row, 5), row.IsDBNull(9) ? null : row.GetFieldValue<byte[]>(9)),
                    Call: new CallUnderWay(
                        sql.ReadGuid(row, 3),
                        row.GetString(4),
                        Text(row, 5),
                        Text(row, 6),
                        sql.ReadTime(row, 7),
                        row.GetString(8)
                    )
                ),
            cancellationToken
        );
        var (covered, models) = (new List<CallUnderWay>(), new AnsweringModels(units, TimeProvider.System));
        foreach (var (places, call) in calls)
        {
            if (
                places.Contains(StopPlaces.Line(place), StringComparison.Ordinal)
                || await models.CoversAsync(place, places, cancellationToken)
            )
            {
                covered.Add(call);
            }
        }

        return covered;

        static string Text(DbDataReader row, int column) => row.IsDBNull(column) ? "" : row.GetString(column);
    }

    private static string Places(string tenant, string agentType, string? owner, string envelope, Guid runId)
    {
        var cause = CauseOf(envelope);
        // A vote's claim has the ballot's id: it belongs to the run that waits for the ballot.
        return StopPlaces.Of(tenant, [agentType], cause?.RunId ?? runId, cause?.TransactionId ?? default)
            + (owner is null ? "" : StopPlaces.Lines([StopPlaces.Owner(owner)]));
    }

    /// <summary>A team can store any text in its claims, and must not keep an operator from stopping work.</summary>
    private static Envelope? CauseOf(string envelope)
    {
        try
        {
            return System.Text.Json.JsonSerializer.Deserialize<Envelope>(envelope, AgentJson.Options);
        }
        catch (System.Text.Json.JsonException)
        {
            return null;
        }
    }

    private static readonly IReadOnlyDictionary<string, string> NoOwners = new Dictionary<string, string>(0, StringComparer.Ordinal);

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
            return NoOwners;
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
                SELECT 1 FROM ({tree}) AS t JOIN {sql.Table(
                    "coord_v1_runs"
                )} AS r ON r.run_id = t.run_id WHERE r.ended_at IS NULL OR EXISTS (
                  SELECT 1 FROM {sql.Table(
                    "coord_v1_steps"
                )} AS s WHERE s.run_id = r.run_id AND s.status IN ('compensating', 'compensation-wait')) LIMIT 1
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
