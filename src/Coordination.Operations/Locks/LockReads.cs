using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>Reads who holds and who waits for locks.</summary>
internal sealed class LockReads(Reads reads)
{
    private static readonly Sql Request =
        $"run_id, step_id, compensating, agent_type, state, nested, COALESCE(granted_at, asked_at) AS since, closed_until, released_by";
    private static readonly Sql Summary =
        $"tenant, name, count(ticket) AS waiters, min(CASE WHEN granted_at IS NULL THEN asked_at END) AS oldest_wait_at";
    private static readonly Sql MaxHolders = $"20";
    private static readonly Sql MaxWaits = $"100";
    private static readonly Sql MaxOverdue = $"50";

    public async Task<LockPage> PageAsync(NameQuery query, CancellationToken cancellationToken)
    {
        var found = await LocksAsync(
            query.Complete(reads.Dialect, $"SELECT {Summary} FROM coordination.coord_v1_locks", grouping: $"GROUP BY tenant, name"),
            cancellationToken
        );
        var rows = found.Take(query.Size).ToList();
        return new LockPage(rows, found.Count > rows.Count ? Cursor.Write(rows[^1].Tenant, rows[^1].Name) : null);
    }

    /// <summary>Reads one name. A name without holders or waiters is free, not missing.</summary>
    public async Task<LockDetail> DetailAsync(string tenant, string name, string? after, int size, CancellationToken cancellationToken)
    {
        var found = await LocksAsync(
            $"SELECT {Summary} FROM coordination.coord_v1_locks WHERE tenant = {tenant} AND name = {name} GROUP BY tenant, name",
            cancellationToken
        );
        var (ticket, limit) = (Cursor.Read(after, 1, last => last[0].GetInt64()) ?? long.MinValue, Sql.Raw($"{size + 1}"));
        var waiters = await reads.QueryAsync(
            $"SELECT {Request}, ticket FROM coordination.coord_v1_locks WHERE tenant = {tenant} AND name = {name} AND ticket > {ticket} ORDER BY ticket LIMIT {limit}",
            row => (Request: Read(row), Ticket: row.Long("ticket")),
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
            $"SELECT {Summary} FROM coordination.coord_v1_locks WHERE granted_at IS NULL GROUP BY tenant, name HAVING min(asked_at) < {askedBefore} ORDER BY 4 LIMIT {MaxOverdue}",
            cancellationToken
        );

    /// <summary>Finds what blocks a run's requests now. The run's own state names only the locks, because their holders change without it.</summary>
    public async Task<IReadOnlyList<LockWait>> WaitsAsync(Guid runId, CancellationToken cancellationToken)
    {
        var run = Sql.Of(JoinedRuns.Sql, runId);
        var waiting = await reads.QueryAsync(
            $"""
            SELECT w.tenant, w.name, w.step_id, w.asked_at, w.scope, count(o.ticket) AS ahead
            FROM coordination.coord_v1_locks w LEFT JOIN coordination.coord_v1_locks o ON o.tenant = w.tenant AND o.name = w.name AND o.scope = w.scope AND o.ticket < w.ticket
            WHERE w.run_id = {run} AND w.granted_at IS NULL
            GROUP BY 1, 2, 3, 4, 5 ORDER BY 4, 3, 2 LIMIT {MaxWaits}
            """,
            row =>
                (
                    Wait: new LockWait(
                        row.Text("tenant"),
                        row.Text("name"),
                        row.TextOrNull("step_id"),
                        row.Time("asked_at"),
                        null,
                        row.Long("ahead")
                    ),
                    Scope: row.Text("scope")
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

    private async Task<IReadOnlyList<LockView>> LocksAsync(Sql summaries, CancellationToken cancellationToken)
    {
        var locks = await reads.QueryAsync(
            summaries,
            row => new LockView(row.Text("tenant"), row.Text("name"), [], row.Long("waiters"), row.TimeOrNull("oldest_wait_at")),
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
        var (tenants, names) = (locks.Select(one => one.Tenant).Distinct(), locks.Select(one => one.Name).Distinct());
        var rows =
            locks.Length == 0
                ? []
                : await reads.QueryAsync(
                    $"""
                    SELECT {Request}, tenant, name, path FROM (
                      SELECT *, row_number() OVER (PARTITION BY tenant, name ORDER BY state = 'closed', state = 'inherited', length(path), granted_at) AS place
                      FROM coordination.coord_v1_locks WHERE granted_at IS NOT NULL AND tenant {tenants:in} AND name {names:in}) AS holders
                    WHERE place <= {MaxHolders} ORDER BY place
                    """,
                    row => (Key: (row.Text("tenant"), row.Text("name")), Holder: (Read(row), row.Text("path"))),
                    cancellationToken
                );
        return rows.ToLookup(row => row.Key, row => row.Holder);
    }

    private static LockRequest Read(Row row) =>
        new(
            row.Id("run_id"),
            row.TextOrNull("step_id"),
            row.Bool("compensating"),
            row.TextOrNull("agent_type"),
            row.Text("state"),
            row.Bool("nested"),
            row.Time("since"),
            row.TimeOrNull("closed_until"),
            row.TextOrNull("released_by")
        );
}
