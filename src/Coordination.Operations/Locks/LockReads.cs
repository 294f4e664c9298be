using System.Data.Common;
using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>Reads who holds and who waits for locks.</summary>
internal sealed class LockReads(Reads reads)
{
    private const string Request =
        "run_id, step_id, compensating, agent_type, state, nested, COALESCE(granted_at, asked_at), closed_until, released_by";
    private const string Summary = "tenant, name, count(ticket), min(CASE WHEN granted_at IS NULL THEN asked_at END)";
    private const int MaxHolders = 20;
    private const int MaxWaits = 100;
    private const int MaxOverdue = 50;
    private readonly SqlDialect sql = reads.Dialect;
    private readonly string view = reads.Dialect.Table("coord_v1_locks");

    public async Task<LockPage> PageAsync(NameQuery query, CancellationToken cancellationToken)
    {
        var found = await LocksAsync(
            query.Complete(sql, $"SELECT {Summary} FROM {view}", "TRUE", "GROUP BY tenant, name"),
            cancellationToken
        );
        var rows = found.Take(query.Size).ToList();
        return new LockPage(rows, found.Count > rows.Count ? Cursor.Write(rows[^1].Tenant, rows[^1].Name) : null);
    }

    /// <summary>Reads one name. A name without holders or waiters is free, not missing.</summary>
    public async Task<LockDetail> DetailAsync(string tenant, string name, string? after, int size, CancellationToken cancellationToken)
    {
        StatementParameter[] key = [("tenant", tenant, ColumnKind.Text), ("name", name, ColumnKind.Text)];
        var found = await LocksAsync(
            new Statement($"SELECT {Summary} FROM {view} WHERE tenant = @tenant AND name = @name GROUP BY tenant, name", key),
            cancellationToken
        );
        var waiters = await reads.QueryAsync(
            new Statement(
                $"SELECT {Request}, ticket FROM {view} WHERE tenant = @tenant AND name = @name AND ticket > @after ORDER BY ticket LIMIT {size + 1}",
                [.. key, ("after", Cursor.Read(after, 1, last => last[0].GetInt64()) ?? long.MinValue, ColumnKind.Int64)]
            ),
            row => (Request: Read(row), Ticket: row.GetInt64(9)),
            cancellationToken
        );
        return new LockDetail(
            found is [var one] ? one : new LockView(tenant, name, [], 0, null),
            [.. waiters.Take(size).Select(waiter => waiter.Request)],
            waiters.Count > size ? Cursor.Write(waiters[size - 1].Ticket) : null
        );
    }

    /// <summary>Lists the locks with a waiter older than this, the longest wait first.</summary>
    public Task<IReadOnlyList<LockView>> OverdueAsync(DateTimeOffset askedBefore, CancellationToken cancellationToken) =>
        LocksAsync(
            new Statement(
                $"SELECT {Summary} FROM {view} WHERE granted_at IS NULL GROUP BY tenant, name HAVING min(asked_at) < @before ORDER BY 4 LIMIT {MaxOverdue}",
                ("before", askedBefore, ColumnKind.Time)
            ),
            cancellationToken
        );

    /// <summary>Finds what blocks a run's requests now. The run's own state names only the locks, because their holders change without it.</summary>
    public async Task<IReadOnlyList<LockWait>> WaitsAsync(Guid runId, CancellationToken cancellationToken)
    {
        var waiting = await reads.QueryAsync(
            new Statement(
                $"""
                SELECT w.tenant, w.name, w.step_id, w.asked_at, w.scope, count(o.ticket)
                FROM {view} w LEFT JOIN {view} o ON o.tenant = w.tenant AND o.name = w.name AND o.scope = w.scope AND o.ticket < w.ticket
                WHERE w.run_id = {JoinedRuns.Sql(sql)} AND w.granted_at IS NULL
                GROUP BY 1, 2, 3, 4, 5 ORDER BY 4, 3, 2 LIMIT {MaxWaits}
                """,
                ("run", runId, ColumnKind.Uuid)
            ),
            row =>
                (
                    Wait: new LockWait(row.GetString(0), row.GetString(1), row.Text(2), sql.ReadTime(row, 3), null, row.GetInt64(5)),
                    Scope: row.GetString(4)
                ),
            cancellationToken
        );
        var holders = await HoldersAsync([.. waiting.Select(one => (one.Wait.Tenant, one.Wait.Name))], cancellationToken);
        return
        [
            .. waiting
                .Select(one =>
                    one.Wait with
                    {
                        // A holder does not block the requests below it.
                        Holder = holders[(one.Wait.Tenant, one.Wait.Name)]
                            .FirstOrDefault(holder => !one.Scope.StartsWith(holder.Path, StringComparison.Ordinal))
                            .Request,
                    }
                )
                .GroupBy(wait => wait.StepId, StringComparer.Ordinal)
                .SelectMany(request => request.Any(IsBlocked) ? request.Where(IsBlocked) : request),
        ];

        static bool IsBlocked(LockWait wait) => wait.Holder is not null || wait.Ahead > 0;
    }

    private async Task<IReadOnlyList<LockView>> LocksAsync(Statement summaries, CancellationToken cancellationToken)
    {
        var locks = await reads.QueryAsync(
            summaries,
            row => new LockView(row.GetString(0), row.GetString(1), [], row.GetInt64(2), sql.Time(row, 3)),
            cancellationToken
        );
        var holders = await HoldersAsync([.. locks.Select(one => (one.Tenant, one.Name))], cancellationToken);
        return [.. locks.Select(one => one with { Holders = [.. holders[(one.Tenant, one.Name)].Select(holder => holder.Request)] })];
    }

    private async Task<ILookup<(string Tenant, string Name), (LockRequest Request, string Path)>> HoldersAsync(
        (string Tenant, string Name)[] locks,
        CancellationToken cancellationToken
    )
    {
        var rows =
            locks.Length == 0
                ? []
                : await reads.QueryAsync(
                    new Statement(
                        $"""
                        SELECT {Request}, tenant, name, path FROM (
                          SELECT *, row_number() OVER (PARTITION BY tenant, name ORDER BY state = 'closed', state = 'inherited', length(path), granted_at) AS place
                          FROM {view} WHERE granted_at IS NOT NULL AND {sql.AnyOf("tenant", "@tenants")} AND {sql.AnyOf(
                            "name",
                            "@names"
                        )}) AS holders
                        WHERE place <= {MaxHolders} ORDER BY place
                        """,
                        ("tenants", locks.Select(one => one.Tenant).Distinct().ToArray(), ColumnKind.Text),
                        ("names", locks.Select(one => one.Name).Distinct().ToArray(), ColumnKind.Text)
                    ),
                    row => (Key: (row.GetString(9), row.GetString(10)), Holder: (Read(row), row.GetString(11))),
                    cancellationToken
                );
        return rows.ToLookup(row => row.Key, row => row.Holder);
    }

    private LockRequest Read(DbDataReader row) =>
        new(
            sql.ReadGuid(row, 0),
            row.Text(1),
            row.GetBoolean(2),
            row.Text(3),
            row.GetString(4),
            row.GetBoolean(5),
            sql.ReadTime(row, 6),
            sql.Time(row, 7),
            row.Text(8)
        );
}
