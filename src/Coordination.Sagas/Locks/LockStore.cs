using System.Data.Common;
using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Sagas.Locks;

/// <summary>The host's access to the tables of locks and shared records. Only a run's own decisions change its requests.</summary>
internal sealed class LockStore(SqlDialect sql)
{
    public const string Columns =
        "name, run_id, step_id, undo, scope, path, width, ticket, granted_at IS NOT NULL, closed_until IS NOT NULL, released_by";
    private const string OfRequest = "run_id = @run AND step_id = @step AND undo = @undo AND closed_until IS NULL";
    private readonly string table = sql.Table("lock_request");
    private readonly string names = sql.IsEmbedded ? "(SELECT value AS wanted FROM json_each(@names)) AS n" : "unnest(@names) AS n(wanted)";

    /// <summary>Serializes the names with all other transactions that change them, and then reads the rows that <see cref="LockChanges"/> needs.</summary>
    public async ValueTask<IReadOnlyList<LockRow>> LoadAsync(
        IUnitOfWork work,
        string tenant,
        Guid runId,
        string[] wanted,
        CancellationToken cancellationToken
    )
    {
        StatementParameter[] values = [("tenant", tenant, ColumnKind.Text), ("names", wanted, ColumnKind.Text)];
        StatementParameter run = ("run", runId, ColumnKind.Uuid);
        if (!sql.IsEmbedded)
        {
            // Every transaction takes the run's row first and then the names in sorted order. Only a later statement sees what it has waited for.
            var mutex = sql.Table("lock_name");
            await work.QueryAsync(
                new Statement(
                    $"""
                    INSERT INTO {mutex} SELECT @tenant, wanted FROM {names}
                    WHERE (SELECT count(*) FROM (SELECT FROM {sql.Table(
                        "run"
                    )} WHERE run_id = @run FOR UPDATE) AS own) >= 0 ORDER BY wanted RETURNING 1
                    """,
                    [.. values, run]
                ),
                _ => true,
                cancellationToken
            );
            work.Execute(new Statement($"DELETE FROM {mutex} WHERE tenant = @tenant AND name = ANY (@names)", values));
        }
        // Materialized, because a plan that was made while the table was empty would repeat the subquery for every waiter.
        return await work.QueryAsync(
            new Statement(
                $"""
                WITH head AS MATERIALIZED (SELECT wanted, (
                  SELECT w.ticket FROM {table} w WHERE w.tenant = @tenant AND w.name = wanted AND w.granted_at IS NULL AND w.scope = '' AND w.run_id <> @run
                  ORDER BY w.ticket LIMIT 1) AS lowest FROM {names})
                SELECT {Columns} FROM {table} WHERE tenant = @tenant AND {sql.AnyOf(
                    "name",
                    "@names"
                )} AND (granted_at IS NOT NULL OR scope <> '')
                UNION ALL
                SELECT {Columns} FROM {table} WHERE run_id = @run AND {sql.AnyOf("name", "@names")} AND granted_at IS NULL AND scope = ''
                UNION ALL
                SELECT {Columns} FROM head JOIN {table} ON tenant = @tenant AND name = wanted AND granted_at IS NULL AND scope = '' AND ticket = lowest
                """,
                [.. values, run]
            ),
            Read,
            cancellationToken
        );
    }

    /// <summary>Reads <see cref="Columns"/>.</summary>
    public LockRow Read(DbDataReader row) =>
        new()
        {
            Name = row.GetString(0),
            RunId = sql.ReadGuid(row, 1),
            Key = new LockKey(row.GetString(2), row.GetBoolean(3)),
            Scope = row.GetString(4),
            Path = row.GetString(5),
            Width = row.GetInt32(6),
            Ticket = row.GetInt64(7),
            IsGranted = row.GetBoolean(8),
            IsClosed = row.GetBoolean(9),
            ReleasedBy = row.IsDBNull(10) ? null : row.GetString(10),
        };

    /// <summary>Adds a decision's changes to its unit of work.</summary>
    public async ValueTask StoreAsync(
        IUnitOfWork work,
        string tenant,
        Guid runId,
        LockChanges changes,
        TimeSpan delay,
        CancellationToken cancellationToken
    )
    {
        foreach (var (key, isClosed) in changes.Removed)
        {
            work.Execute(
                isClosed
                    ? new Statement(
                        $"UPDATE {table} SET closed_until = {sql.NowPlus("@delay")} WHERE {OfRequest}",
                        [.. Of(runId, key), ("delay", (long)delay.TotalMilliseconds, ColumnKind.Int64)]
                    )
                    : new Statement($"DELETE FROM {table} WHERE {OfRequest}", Of(runId, key))
            );
        }
        foreach (var key in changes.Granted)
            work.Execute(new Statement($"UPDATE {table} SET granted_at = {sql.Now} WHERE {OfRequest}", Of(runId, key)));
        foreach (var (key, request, isGranted) in changes.Added)
        {
            work.Execute(
                new Statement(
                    $"""
                    INSERT INTO {table} (run_id, step_id, undo, name, asked_at, tenant, scope, path, width, agent_type, ticket, granted_at)
                    SELECT @run, @step, @undo, wanted, @asked, @tenant, @scope, @path, @width, @agent, @ticket, {(
                        isGranted ? sql.Now : "NULL"
                    )} FROM {names}
                    """,
                    [
                        .. Of(runId, key),
                        ("names", request.Names.ToArray(), ColumnKind.Text),
                        ("asked", request.AskedAt, ColumnKind.Time),
                        ("tenant", tenant, ColumnKind.Text),
                        ("scope", request.Scope, ColumnKind.Text),
                        ("path", request.Path, ColumnKind.Text),
                        ("width", request.Names.Length, ColumnKind.Int32),
                        ("agent", request.AgentType, ColumnKind.Text),
                        ("ticket", isGranted ? 0 : LockQueue.Ticket(await NextAsync(work, cancellationToken), key.Undo), ColumnKind.Int64),
                    ]
                )
            );
        }
    }

    /// <summary>Draws a number of the one sequence for tickets and fencing tokens.</summary>
    public async ValueTask<long> NextAsync(IUnitOfWork work, CancellationToken cancellationToken) =>
        (
            await work.QueryAsync(
                new Statement(
                    sql.IsEmbedded ? "UPDATE lock_token SET value = value + 1 RETURNING value" : "SELECT nextval('coordination.lock_token')"
                ),
                row => row.GetInt64(0),
                cancellationToken
            )
        )[0];

    /// <summary>
    /// Whether a holder keeps work waiting that could start without it. A waiter for the same agent type could not, so the queue keeps its order while that type's
    /// workers are unavailable. A waiter for several names counts, because it blocks their queues too.
    /// </summary>
    public async ValueTask<bool> BlocksOthersAsync(IUnitOfWork work, string tenant, LockHold hold, CancellationToken cancellationToken)
    {
        var blocked =
            $"tenant = @tenant AND {sql.AnyOf("name", "@names")} AND granted_at IS NULL AND (agent_type IS NULL OR agent_type <> @agent OR width > 1)";
        return await work.QueryAsync(
            new Statement(
                $"SELECT EXISTS (SELECT 1 FROM {table} WHERE {blocked} AND scope = '') OR EXISTS (SELECT 1 FROM {table} WHERE {blocked} AND scope <> '')",
                ("tenant", tenant, ColumnKind.Text),
                ("names", hold.Names.ToArray(), ColumnKind.Text),
                ("agent", hold.AgentType, ColumnKind.Text)
            ),
            row => row.GetBoolean(0),
            cancellationToken
        )
            is [true];
    }

    /// <summary>Reads the current versions of records whose names this transaction has serialized. A record that was never written has version 0.</summary>
    public async ValueTask<Dictionary<string, RecordValue>> RecordsAsync(
        IUnitOfWork work,
        string tenant,
        string[] wanted,
        CancellationToken cancellationToken
    )
    {
        var records = sql.Table("shared_record");
        var rows = await work.QueryAsync(
            new Statement(
                $"""
                WITH latest AS MATERIALIZED (SELECT wanted, (SELECT max(v.version) FROM {records} v WHERE v.tenant = @tenant AND v.name = wanted) AS highest FROM {names})
                SELECT wanted, highest, (SELECT r.value FROM {records} r WHERE r.tenant = @tenant AND r.name = wanted AND r.version = highest) FROM latest
                """,
                ("tenant", tenant, ColumnKind.Text),
                ("names", wanted, ColumnKind.Text)
            ),
            row =>
                KeyValuePair.Create(
                    row.GetString(0),
                    row.IsDBNull(1)
                        ? new RecordValue { Version = 0 }
                        : new RecordValue { Version = row.GetInt64(1), Value = RecordTable.Parse(row.GetString(2)) }
                ),
            cancellationToken
        );
        return rows.ToDictionary(StringComparer.Ordinal);
    }

    private static StatementParameter[] Of(Guid runId, LockKey key) =>
        [("run", runId, ColumnKind.Uuid), ("step", key.StepId, ColumnKind.Text), ("undo", key.Undo, ColumnKind.Bool)];
}
