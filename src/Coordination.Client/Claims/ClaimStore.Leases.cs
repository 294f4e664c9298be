using System.Data.Common;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Persistence;

namespace Coordination.Client;

// Finds claims that no worker is executing, takes them over, and renews the leases.
internal sealed partial class ClaimStore
{
    /// <summary>Finds, in one statement, the agents that have claims waiting for a worker.</summary>
    public async Task<IReadOnlyCollection<T>> AvailableAsync<T>(IReadOnlyList<T> agents, CancellationToken cancellationToken)
        where T : IClaimTaker
    {
        // Ordered, so that the planner takes the index: it expects a third of the claims to be available.
        var texts = agents.Select(
            (_, i) =>
                $"""
                    SELECT {i} WHERE 1 = (SELECT 1 FROM {table} WHERE state = 'open' AND agent_type = @a{i} AND expires_at <= (SELECT {sql.Now}) ORDER BY expires_at LIMIT 1)
                      OR 1 = (SELECT 1 FROM {table} WHERE state = 'open' AND agent_type = @a{i} AND {WorkerNeeds.Met(sql, $"{i}")} LIMIT 1)
                    """
        );
        var parameters = agents.SelectMany(
            (agent, i) => WorkerNeeds.Parameters(agent, $"{i}").Prepend(new StatementParameter($"a{i}", agent.Type, ColumnKind.Text))
        );
        return await units.QueryAsync(
            new Statement(string.Join(" UNION ALL ", texts), [.. parameters]),
            row => agents[row.GetInt32(0)],
            cancellationToken
        );
    }

    /// <summary>Counts the waiting claims that this agent can take, up to <paramref name="limit"/>.</summary>
    public async Task<int> CountAvailableAsync(IClaimTaker agent, int limit, CancellationToken cancellationToken)
    {
        // csharpier-ignore
        var rows = await units.QueryAsync(
            new Statement(
                $"""
                SELECT (SELECT count(*) FROM (SELECT 1 AS one FROM {table}
                    WHERE state = 'open' AND agent_type = @agent AND expires_at <= (SELECT {sql.Now}) ORDER BY expires_at LIMIT @limit) AS available)
                  + (SELECT count(*) FROM (SELECT 1 AS one FROM {table} WHERE state = 'open' AND agent_type = @agent AND {WorkerNeeds.Met(sql)} LIMIT @limit) AS aside)
                """,
                [("agent", agent.Type, ColumnKind.Text), ("limit", limit, ColumnKind.Int32), .. WorkerNeeds.Parameters(agent)]
            ),
            row => row.GetInt64(0),
            cancellationToken
        );
        return (int)rows[0];
    }

    /// <summary>Whether a claim is due in a lane that is not among the given ones.</summary>
    public async Task<bool> HasOtherLaneAsync(IClaimTaker agent, IReadOnlySet<Lane> lanes, CancellationToken cancellationToken)
    {
        var waiting = await units.QueryAsync(
            new Statement(FirstLanes, ("agent", agent.Type, ColumnKind.Text), ("limit", lanes.Count + 1, ColumnKind.Int32)),
            row => new Lane(row.GetInt32(0), row.GetString(1), row.GetString(2)),
            cancellationToken
        );
        return !lanes.IsSupersetOf(waiting);
    }

    /// <summary>
    /// Takes over up to <paramref name="limit"/> waiting claims of one kind. <see cref="FairScheduler"/> picks the free ones, and the other kinds go by age.
    /// </summary>
    public async Task<IReadOnlyList<StepClaim>> TakeOverAsync(
        IClaimTaker agent,
        int limit,
        Waiting which,
        CancellationToken cancellationToken
    )
    {
        var askedAt = time.GetTimestamp();
        if (which == Waiting.Free && !sql.IsSqlite)
        {
            return await scheduler.PickAsync(
                units,
                agent.Type,
                limit,
                (TakeFairly, [Owner, Ttl]),
                row => Read(row, askedAt),
                cancellationToken
            );
        }

        await using var work = units.Create();
        var claims =
            which == Waiting.Free
                ? await scheduler.PickAsync(
                    work,
                    agent.Type,
                    limit,
                    (TakeFairly, [Owner, Ttl]),
                    row => Read(row, askedAt),
                    cancellationToken
                )
                : await work.QueryAsync(
                    TakeOldest(agent, limit, which),
                    row => Read(row, askedAt) with { Alone = which == Waiting.Suspect },
                    cancellationToken
                );
        await work.CommitAsync(cancellationToken);
        return claims;
    }

    private const string DueAt = "CASE WHEN owner IS NULL AND (epoch > 0 OR needs_contract IS NOT NULL) THEN expires_at END AS due_at";

    private readonly FairScheduler scheduler = new();

    private string Expired => $"expires_at <= (SELECT {sql.Now})";

    // The index of lanes says "not done" instead of "open", so that the planner cannot search for a lane through the index by age.
    private Backlog Backlog =>
        new(
            table,
            Id: "id",
            Age: "expires_at",
            Indexed: "state <> 'done' AND (owner IS NULL OR turn_rank = 0)",
            Open: "state = 'open'",
            Due: $"{Expired} AND (owner IS NULL OR crashes = 0)",
            Columns: $", {DueAt}"
        );

    private string FirstLanes => field ??= Backlog.FirstLanes();

    private string TakeFairly => field ??= $"{Backlog.Pick(sql)} {TakeAvailable}, {Backlog.Returning}";

    private string TakeAvailable =>
        $"""
            UPDATE {table} SET owner = @owner, epoch = epoch + 1, crashes = crashes + CASE WHEN owner IS NULL THEN 0 ELSE 1 END,
              expires_at = {sql.NowPlus("@ttl")}, claimed_at = {sql.Now}
            WHERE id IN (SELECT id FROM available)
            RETURNING id, epoch, message, envelope, crashes, cancel_requested, claimed_at, wakes, held_places,
              (SELECT due_at FROM available WHERE available.id = step_claim.id), worked_ms
            """;

    private Statement TakeOldest(IClaimTaker agent, int limit, Waiting which)
    {
        var condition = which switch
        {
            Waiting.Abandoned => $"{Expired} AND owner IS NOT NULL AND crashes = 0",
            Waiting.Suspect => $"{Expired} AND owner IS NOT NULL AND crashes > 0",
            _ => WorkerNeeds.Met(sql),
        };
        return new Statement(
            $"""
            WITH available AS MATERIALIZED (
              SELECT id, {DueAt} FROM {table} WHERE state = 'open' AND agent_type = @agent AND {condition}
              ORDER BY expires_at LIMIT @limit {sql.ForUpdateSkipLocked})
            {TakeAvailable}
            """,
            [
                ("agent", agent.Type, ColumnKind.Text),
                ("limit", limit, ColumnKind.Int32),
                Owner,
                Ttl,
                .. which == Waiting.Incompatible ? WorkerNeeds.Parameters(agent) : [],
            ]
        );
    }

    /// <summary>Renews the leases of running attempts without waiting. A claim that is missing from the result is locked or lost.</summary>
    public async Task<IReadOnlyList<RenewedClaim>> RenewUnlockedAsync(Guid[] ids, CancellationToken cancellationToken)
    {
        await using var work = units.Create();
        var renewed = await work.QueryAsync(Renewal(ids, sql.ForUpdateSkipLocked), ReadRenewed, cancellationToken);
        await work.CommitAsync(cancellationToken);
        return renewed;
    }

    /// <summary>
    /// Renews one lease, and holds no other lock while it waits for the claim. The result is empty if the claim is lost, and null if it stayed locked.
    /// </summary>
    public Task<IReadOnlyList<RenewedClaim>?> TryRenewAsync(Guid id, TimeSpan wait, CancellationToken cancellationToken) =>
        LockWaits.TryCommitAsync(units, Renewal([id], sql.ForUpdate), ReadRenewed, wait, cancellationToken);

    private Statement Renewal(Guid[] ids, string locking) =>
        new(
            $"""
            WITH ours AS MATERIALIZED (
              SELECT id FROM {table} WHERE {sql.AnyOf("id", "@ids")} AND state = 'open' AND owner = @owner {locking})
            UPDATE {table} SET expires_at = {sql.NowPlus("@ttl")} WHERE id IN (SELECT id FROM ours)
            RETURNING id, epoch, cancel_requested
            """,
            Owner,
            Ttl,
            ("ids", ids, ColumnKind.Uuid)
        );

    private RenewedClaim ReadRenewed(DbDataReader row) => new(sql.ReadGuid(row, 0), row.GetInt64(1), row.GetBoolean(2));

    /// <summary>Reads the current deadlines of runs.</summary>
    public async Task<IReadOnlyDictionary<Guid, DateTimeOffset>> DeadlinesAsync(Guid[] runs, CancellationToken cancellationToken)
    {
        var rows = await units.QueryAsync(
            $"SELECT run_id, deadline_at FROM coordination.run WHERE run_id {runs:in}",
            row => (RunId: row.Id("run_id"), At: row.Time("deadline_at")),
            cancellationToken
        );
        return rows.ToDictionary(row => row.RunId, row => row.At);
    }

    private StepClaim Read(DbDataReader row, long askedAt) =>
        new()
        {
            Id = sql.ReadGuid(row, 0),
            Epoch = row.GetInt64(1),
            Command = StoredCommand.Read(row.GetFieldValue<byte[]>(2)),
            Envelope = JsonSerializer.Deserialize<Envelope>(row.GetString(3), StoredCommand.Json)!,
            Crashes = row.GetInt32(4),
            CancelRequested = row.GetBoolean(5),
            ClaimedAt = sql.ReadTime(row, 6),
            Wakes = row.GetInt32(7),
            PausedScopes = row.IsDBNull(8) ? "" : row.GetString(8),
            DueAt = row.IsDBNull(9) ? null : sql.ReadTime(row, 9),
            Worked = TimeSpan.FromMilliseconds(row.GetInt64(10)),
            AskedAt = askedAt,
        };
}
