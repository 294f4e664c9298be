using System.Data.Common;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Persistence;

namespace Coordination.Workers;

/// <summary>
/// The table <c>step_claim</c>, which records which worker may execute which attempt. A row is:
/// 1. inserted with the inbox row of the message, owned by the receiver (epoch 1) or without an owner;
/// 2. renewed while the agent runs; once expires_at has passed, any worker may take it over with the next epoch;
/// 3. closed together with the attempt's reply, only by its owner and epoch;
/// 4. deleted after the retention period.
/// A suspended attempt has no owner until it resumes. An attempt that its worker cannot execute (<see cref="Needs"/>) waits for a compatible worker.
/// All times come from the database clock.
/// </summary>
internal sealed class ClaimStore(IUnitOfWorkFactory units, WorkerIdentity identity, WorkerOptions options, TimeProvider time)
{
    private const string Columns = "id, epoch, message, envelope, crashes, cancel_requested, claimed_at, wakes, held_places";

    private readonly SqlDialect sql = units.Dialect;
    private readonly string table = units.Dialect.Table("step_claim");

    private StatementParameter Owner => ("owner", identity.Owner, ColumnKind.Text);
    private StatementParameter Ttl => ("ttl", (long)options.LeaseTtl.TotalMilliseconds, ColumnKind.Int64);

    /// <summary>Reads the database clock and the attempt's claim, if any, and opens the transaction in the same round trip.</summary>
    public async ValueTask<(DateTimeOffset Now, ClaimState? Claim)> LookAsync(
        IUnitOfWork work,
        Guid runId,
        string stepId,
        int attempt,
        bool compensating,
        CancellationToken cancellationToken
    )
    {
        var rows = await work.QueryAsync(
            new Statement(
                $"""
                SELECT clock.now, c.id, c.state, c.owner, c.epoch, c.expires_at <= clock.now
                FROM (SELECT {sql.Now} AS now) AS clock
                LEFT JOIN {table} AS c ON c.run_id = @run AND c.step_id = @step AND c.attempt = @attempt AND c.compensating = @compensating
                """,
                ("run", runId, ColumnKind.Uuid),
                ("step", stepId, ColumnKind.Text),
                ("attempt", attempt, ColumnKind.Int32),
                ("compensating", compensating, ColumnKind.Bool)
            ),
            row =>
                (
                    sql.ReadTime(row, 0),
                    row.IsDBNull(1)
                        ? null
                        : new ClaimState(
                            sql.ReadGuid(row, 1),
                            string.Equals(row.GetString(2), "open", StringComparison.Ordinal),
                            row.IsDBNull(3) ? null : row.GetString(3),
                            row.GetInt64(4),
                            row.IsDBNull(3) || row.GetBoolean(5)
                        )
                ),
            cancellationToken
        );
        return rows[0];
    }

    /// <summary>
    /// Adds a claim to the unit of work, either leased to this worker or available to any. A duplicate is detected after the commit, which saves a lookup before it.
    /// </summary>
    public InsertedRow Insert(IUnitOfWork work, StepClaim claim, bool owned) =>
        Insert(work, claim, owned ? Taken(claim) : Insert(claim, "'open', NULL, 0", sql.Now, null));

    /// <summary>Builds the statement that claims an unclaimed attempt for this worker.</summary>
    internal Statement Taken(StepClaim claim) => Insert(claim, "'open', @owner, 1", sql.NowPlus("@ttl"), null, Owner, Ttl);

    /// <summary>Adds a claim to the unit of work that waits for a compatible worker.</summary>
    public InsertedRow InsertAside(IUnitOfWork work, StepClaim claim, Wait.CompatibleWorker needs) =>
        Insert(work, claim, Insert(claim, "'open', NULL, 0", sql.NowPlus("@aside"), needs.Contract, Aside));

    private static InsertedRow Insert(IUnitOfWork work, StepClaim claim, Statement statement)
    {
        var row = new InsertedRow(claim.Id);
        work.Execute(statement with { Inserts = row });
        return row;
    }

    private static StatementParameter Aside => ("aside", Needs.AsideMs, ColumnKind.Int64);

    /// <summary>Records that an attempt must not start: a cancellation overtook its command, or this unit of work completes it.</summary>
    public void InsertDone(IUnitOfWork work, StepClaim claim) =>
        work.Execute(
            Insert(claim, "'done', NULL, 0", sql.Now, null) with
            {
                MustAffect =
                    $"attempt {claim.Order.Attempt} of step {claim.Order.StepId} of run {claim.Order.RunId} was claimed at the same moment",
            }
        );

    private Statement Insert(
        StepClaim claim,
        string stateOwnerEpoch,
        string expires,
        string? needsContract,
        params StatementParameter[] more
    ) =>
        new(
            $"""
            INSERT INTO {table} (id, run_id, step_id, attempt, compensating, agent_type, tenant, state, owner, epoch, crashes, expires_at,
              cancel_requested, needs_contract, message, envelope, created_at, claimed_at)
            VALUES (@id, @run, @step, @attempt, @compensating, @agent, @tenant, {stateOwnerEpoch}, 0, {expires},
              FALSE, @needs_contract, @message, @envelope, {sql.Now}, {sql.Now})
            ON CONFLICT (run_id, step_id, attempt, compensating) DO NOTHING
            """,
            [
                ("id", claim.Id, ColumnKind.Uuid),
                ("run", claim.Order.RunId, ColumnKind.Uuid),
                ("step", claim.Order.StepId, ColumnKind.Text),
                ("attempt", claim.Order.Attempt, ColumnKind.Int32),
                ("compensating", claim.Order.Compensating, ColumnKind.Bool),
                ("agent", claim.Order.AgentType, ColumnKind.Text),
                ("tenant", claim.Envelope.Tenant, ColumnKind.Text),
                ("needs_contract", needsContract, ColumnKind.Text),
                ("message", StoredOrder.Write(claim.Order), ColumnKind.Bytes),
                ("envelope", JsonSerializer.Serialize(claim.Envelope, StoredOrder.Json), ColumnKind.Text),
                .. more,
            ]
        );

    /// <summary>Closes the claim in the unit of work. The whole unit fails if this worker no longer owns the claim.</summary>
    public void Close(IUnitOfWork work, StepClaim claim) =>
        // An executed command is never read again. Clearing it avoids rewriting it with the row.
        work.Execute(Guarded(claim, $"state = 'done', expires_at = {sql.Now}, message = '{{}}', envelope = '{{}}'"));

    /// <summary>Extends the lease in the unit of work. The whole unit fails if this worker no longer owns the claim.</summary>
    public void Extend(IUnitOfWork work, StepClaim claim) => work.Execute(Guarded(claim, $"expires_at = {sql.NowPlus("@ttl")}", Ttl));

    /// <summary>Suspends the claim in the unit of work; a cancelled or woken one is available at once. The unit fails if the claim was lost.</summary>
    /// <param name="work">The unit of work.</param>
    /// <param name="claim">The claim.</param>
    /// <param name="pause">How long until any worker may resume the attempt.</param>
    /// <param name="heldAt">The scope of the stop that pauses the attempt; null if it waits for something else.</param>
    public void Rest(IUnitOfWork work, StepClaim claim, TimeSpan pause, string? heldAt = null) =>
        work.Execute(
            Guarded(
                claim,
                // This worker was compatible. If the needs stayed, every compatible worker would resume the step at its next poll.
                "needs_contract = NULL, needs_definition = NULL, "
                    + $"owner = NULL, held = @held, expires_at = CASE WHEN cancel_requested OR wakes <> @wakes THEN {sql.Now} "
                    // The stop has ended, but this process did not know yet. Resume once the cached stops have been refreshed.
                    + (heldAt is null ? "" : $"WHEN {StopStore.None(sql, "@place")} THEN {sql.NowPlus("@soon")} ")
                    + $"ELSE {sql.NowPlus("@pause")} END"
                    // The scopes stay after the stop ends, because the run computes its pause duration from them.
                    + (
                        heldAt is null
                            ? ""
                            : $", held_places = CASE WHEN {sql.Contains("COALESCE(held_places, '')", "@place")} THEN held_places ELSE COALESCE(held_places, '') || @place END"
                    ),
                [
                    ("pause", Math.Max(0, (long)pause.TotalMilliseconds), ColumnKind.Int64),
                    ("wakes", claim.Wakes, ColumnKind.Int32),
                    ("held", heldAt is not null, ColumnKind.Bool),
                    .. heldAt is null
                        ? Array.Empty<StatementParameter>()
                        :
                        [
                            ("place", StopPlaces.Line(heldAt), ColumnKind.Text),
                            ("soon", (long)KnownStops.Fresh.TotalMilliseconds, ColumnKind.Int64),
                        ],
                ]
            )
        );

    private Statement Guarded(StepClaim claim, string set, params StatementParameter[] more) =>
        new(
            $"UPDATE {table} SET {set} WHERE id = @id AND epoch = @epoch AND owner = @owner AND state = 'open'",
            [("id", claim.Id, ColumnKind.Uuid), ("epoch", claim.Epoch, ColumnKind.Int64), Owner, .. more]
        )
        {
            // Without further parameters, one statement can update many claims in a batch.
            ForMany =
                more.Length == 0
                    ? $$"""UPDATE {{table}} AS c SET {{set}} FROM {rows} WHERE c.id = r."id" AND c.epoch = r."epoch" AND c.owner = r."owner" AND c.state = 'open'"""
                    : null,
            MustAffect = "the claim was taken over (FENCED)",
        };

    /// <summary>Closes as cancelled, in the unit of work, a claim that no worker is executing.</summary>
    public void CloseAvailable(IUnitOfWork work, ClaimState claim) =>
        work.Execute(
            new Statement(
                $"UPDATE {table} SET state = 'done', cancel_requested = TRUE, expires_at = {sql.Now} WHERE id = @id AND epoch = @epoch AND state = 'open'",
                ("id", claim.Id, ColumnKind.Uuid),
                ("epoch", claim.Epoch, ColumnKind.Int64)
            )
            {
                MustAffect = "the claim was taken over at the same moment",
            }
        );

    /// <summary>Requests in the unit of work that the claim's owner cancels the attempt.</summary>
    public void RequestCancel(IUnitOfWork work, ClaimState claim) =>
        work.Execute(
            new Statement(
                $"UPDATE {table} SET cancel_requested = TRUE WHERE id = @id AND epoch = @epoch AND state = 'open'",
                ("id", claim.Id, ColumnKind.Uuid),
                ("epoch", claim.Epoch, ColumnKind.Int64)
            )
            {
                MustAffect = "the claim changed hands at the same moment",
            }
        );

    /// <summary>Finds, in one statement, the agents that have claims waiting for a worker.</summary>
    public async Task<IReadOnlyCollection<AgentRegistration>> AvailableAsync(
        IReadOnlyList<AgentRegistration> agents,
        CancellationToken cancellationToken
    )
    {
        // Ordered, so that the planner takes the index: it expects a third of the claims to be available.
        var texts = agents.Select(
            (_, i) =>
                $"""
                    SELECT {i} WHERE 1 = (SELECT 1 FROM {table} WHERE state = 'open' AND agent_type = @a{i} AND expires_at <= (SELECT {sql.Now}) ORDER BY expires_at LIMIT 1)
                      OR 1 = (SELECT 1 FROM {table} WHERE state = 'open' AND agent_type = @a{i} AND {Needs.Met(sql, $"{i}")} LIMIT 1)
                    """
        );
        var parameters = agents.SelectMany(
            (agent, i) => Needs.Parameters(agent, $"{i}").Prepend(new StatementParameter($"a{i}", agent.Type, ColumnKind.Text))
        );
        return await units.QueryAsync(
            new Statement(string.Join(" UNION ALL ", texts), [.. parameters]),
            row => agents[row.GetInt32(0)],
            cancellationToken
        );
    }

    /// <summary>Counts the waiting claims that this agent can take, up to <paramref name="limit"/>.</summary>
    public async Task<int> CountAvailableAsync(AgentRegistration agent, int limit, CancellationToken cancellationToken)
    {
        var rows = await units.QueryAsync(
            new Statement(
                $"""
                SELECT (SELECT count(*) FROM (SELECT 1 AS one FROM {table}
                    WHERE state = 'open' AND agent_type = @agent AND expires_at <= (SELECT {sql.Now}) ORDER BY expires_at LIMIT @limit) AS available)
                  + (SELECT count(*) FROM (SELECT 1 AS one FROM {table} WHERE state = 'open' AND agent_type = @agent AND {Needs.Met(
                    sql
                )} LIMIT @limit) AS aside)
                """,
                [("agent", agent.Type, ColumnKind.Text), ("limit", limit, ColumnKind.Int32), .. Needs.Parameters(agent)]
            ),
            row => row.GetInt64(0),
            cancellationToken
        );
        return (int)rows[0];
    }

    /// <summary>
    /// Takes over up to <paramref name="limit"/> waiting claims of one kind: expired claims that have lost an owner at least twice, other expired
    /// claims, or claims that wait for a compatible worker such as this one.
    /// </summary>
    public async Task<IReadOnlyList<StepClaim>> TakeOverAsync(
        AgentRegistration agent,
        int limit,
        Waiting which,
        CancellationToken cancellationToken
    )
    {
        var (alone, expired) = (which == Waiting.Suspect, $"expires_at <= (SELECT {sql.Now})");
        var condition = which switch
        {
            Waiting.Suspect => $"{expired} AND owner IS NOT NULL AND crashes > 0",
            Waiting.Aside => Needs.Met(sql),
            _ => $"{expired} AND (owner IS NULL OR crashes = 0)",
        };
        var askedAt = time.GetTimestamp();
        await using var work = units.Create();
        var claims = await work.QueryAsync(
            new Statement(
                $"""
                WITH available AS MATERIALIZED (
                  SELECT id FROM {table} WHERE state = 'open' AND agent_type = @agent AND {condition}
                  ORDER BY expires_at LIMIT @limit {sql.ForUpdateSkipLocked})
                UPDATE {table} SET owner = @owner, epoch = epoch + 1, crashes = crashes + CASE WHEN owner IS NULL THEN 0 ELSE 1 END,
                  expires_at = {sql.NowPlus("@ttl")}, claimed_at = {sql.Now}
                WHERE id IN (SELECT id FROM available)
                RETURNING {Columns}
                """,
                [
                    ("agent", agent.Type, ColumnKind.Text),
                    ("limit", limit, ColumnKind.Int32),
                    Owner,
                    Ttl,
                    .. which == Waiting.Aside ? Needs.Parameters(agent) : [],
                ]
            ),
            row => Read(row, askedAt) with { Alone = alone },
            cancellationToken
        );
        await work.CommitAsync(cancellationToken);
        return claims;
    }

    /// <summary>
    /// Renews the leases of running attempts. A claim that is missing from the result is lost. Claims that a journal append has locked are renewed
    /// one by one: a transaction that waits for one lock and holds no other cannot block others.
    /// </summary>
    public async Task<IReadOnlyList<RenewedClaim>> RenewAsync(IReadOnlyCollection<Guid> ids, CancellationToken cancellationToken)
    {
        var renewed = new List<RenewedClaim>(await RenewAsync([.. ids], sql.ForUpdateSkipLocked, cancellationToken));
        foreach (var held in ids.Except(renewed.Select(claim => claim.Id)).ToList())
        {
            renewed.AddRange(await RenewAsync([held], sql.ForUpdate, cancellationToken));
        }

        return renewed;
    }

    private async Task<IReadOnlyList<RenewedClaim>> RenewAsync(Guid[] ids, string locking, CancellationToken cancellationToken)
    {
        await using var work = units.Create();
        var renewed = await work.QueryAsync(
            new Statement(
                $"""
                WITH ours AS MATERIALIZED (
                  SELECT id FROM {table} WHERE {sql.AnyOf("id", "@ids")} AND state = 'open' AND owner = @owner {locking})
                UPDATE {table} SET expires_at = {sql.NowPlus("@ttl")} WHERE id IN (SELECT id FROM ours)
                RETURNING id, epoch, cancel_requested
                """,
                Owner,
                Ttl,
                ("ids", ids, ColumnKind.Uuid)
            ),
            row => new RenewedClaim(sql.ReadGuid(row, 0), row.GetInt64(1), row.GetBoolean(2)),
            cancellationToken
        );
        await work.CommitAsync(cancellationToken);
        return renewed;
    }

    /// <summary>Releases a claim to any worker. Does nothing if this worker no longer owns it.</summary>
    public Task<int> HandBackAsync(StepClaim claim, CancellationToken cancellationToken) =>
        units.ExecuteAsync(
            new Statement(
                $"UPDATE {table} SET owner = NULL, expires_at = {sql.Now} WHERE id = @id AND epoch = @epoch AND owner = @owner AND state = 'open'",
                ("id", claim.Id, ColumnKind.Uuid),
                ("epoch", claim.Epoch, ColumnKind.Int64),
                Owner
            ),
            cancellationToken
        );

    /// <summary>Clears the owner of a claim that could not be renewed, but leaves its expiry. Does nothing after a takeover.</summary>
    public Task<int> DisownAsync(StepClaim claim, CancellationToken cancellationToken) =>
        units.ExecuteAsync(
            new Statement(
                $"UPDATE {table} SET owner = NULL WHERE id = @id AND epoch = @epoch AND owner = @owner AND state = 'open'",
                ("id", claim.Id, ColumnKind.Uuid),
                ("epoch", claim.Epoch, ColumnKind.Int64),
                Owner
            ),
            cancellationToken
        );

    /// <summary>Releases a claim to a compatible worker. Does nothing if this worker no longer owns it.</summary>
    public Task<int> StandAsideAsync(StepClaim claim, Wait.CompatibleWorker needs, CancellationToken cancellationToken) =>
        units.ExecuteAsync(
            new Statement(
                $"""
                UPDATE {table} SET owner = NULL, expires_at = {sql.NowPlus("@aside")}, needs_contract = COALESCE(@contract, needs_contract),
                  needs_definition = COALESCE(@definition, needs_definition)
                WHERE id = @id AND epoch = @epoch AND owner = @owner AND state = 'open'
                """,
                ("id", claim.Id, ColumnKind.Uuid),
                ("epoch", claim.Epoch, ColumnKind.Int64),
                ("contract", needs.Contract, ColumnKind.Text),
                ("definition", needs.Definition, ColumnKind.Text),
                Owner,
                Aside
            ),
            cancellationToken
        );

    /// <summary>Resumes a batch of paused steps whose stops have all ended. Returns their number.</summary>
    public Task<int> ReleaseHeldAsync(int limit, CancellationToken cancellationToken) =>
        units.ExecuteAsync(
            new Statement(
                $"""
                UPDATE {table} SET held = FALSE, expires_at = {sql.Now} WHERE id IN (SELECT id FROM {table} AS c
                  WHERE state = 'open' AND owner IS NULL AND held AND {StopStore.None(sql, "c.held_places")}
                  ORDER BY expires_at LIMIT @limit {sql.ForUpdateSkipLocked})
                """,
                ("limit", limit, ColumnKind.Int32)
            ),
            cancellationToken
        );

    /// <summary>Reads the current deadlines of runs.</summary>
    public async Task<IReadOnlyDictionary<Guid, DateTimeOffset>> DeadlinesAsync(Guid[] runs, CancellationToken cancellationToken)
    {
        try
        {
            var rows = await units.QueryAsync(
                new Statement(
                    $"SELECT run_id, deadline_at FROM {sql.Table("run")} WHERE {sql.AnyOf("run_id", "@runs")}",
                    ("runs", runs, ColumnKind.Uuid)
                ),
                row => (RunId: sql.ReadGuid(row, 0), At: sql.ReadTime(row, 1)),
                cancellationToken
            );
            return rows.ToDictionary(row => row.RunId, row => row.At);
        }
        catch (DbException error) when (sql.IsMissingTable(error))
        {
            return new Dictionary<Guid, DateTimeOffset>(0);
        }
    }

    /// <summary>Finds this worker's attempts whose cancellation was requested.</summary>
    public Task<IReadOnlyList<(Guid Id, long Epoch)>> CancelledAsync(CancellationToken cancellationToken) =>
        units.QueryAsync(
            new Statement($"SELECT id, epoch FROM {table} WHERE state = 'open' AND cancel_requested AND owner = @owner", Owner),
            row => (sql.ReadGuid(row, 0), row.GetInt64(1)),
            cancellationToken
        );

    /// <summary>Whether this very claim (id and epoch) was closed, for a commit whose outcome was unknown.</summary>
    public async Task<bool> IsClosedAsync(StepClaim claim, CancellationToken cancellationToken)
    {
        var rows = await units.QueryAsync(
            new Statement(
                $"SELECT count(*) FROM {table} WHERE id = @id AND epoch = @epoch AND owner = @owner AND state = 'done'",
                ("id", claim.Id, ColumnKind.Uuid),
                ("epoch", claim.Epoch, ColumnKind.Int64),
                Owner
            ),
            row => row.GetInt64(0),
            cancellationToken
        );
        return rows[0] > 0;
    }

    /// <summary>Makes every open claim available when an embedded worker starts, because no other process exists. Returns their number.</summary>
    public Task<int> ReleaseAllAsync(CancellationToken cancellationToken) =>
        units.ExecuteAsync(
            new Statement($"UPDATE {table} SET expires_at = {sql.Now} WHERE state = 'open' AND (owner IS NULL OR owner <> @owner)", Owner),
            cancellationToken
        );

    /// <summary>Deletes closed claims older than the retention, a bounded number at a time.</summary>
    public Task<int> CleanAsync(TimeSpan keep, int limit, CancellationToken cancellationToken) =>
        units.ExecuteAsync(
            new Statement(
                $"""
                DELETE FROM {table} WHERE id IN (
                  SELECT id FROM {table} WHERE state = 'done' AND expires_at < (SELECT {sql.NowPlus(
                    "@keep"
                )}) ORDER BY expires_at LIMIT @limit)
                """,
                ("keep", -(long)keep.TotalMilliseconds, ColumnKind.Int64),
                ("limit", limit, ColumnKind.Int32)
            ),
            cancellationToken
        );

    private StepClaim Read(DbDataReader row, long askedAt) =>
        new()
        {
            Id = sql.ReadGuid(row, 0),
            Epoch = row.GetInt64(1),
            Order = StoredOrder.Read(row.GetFieldValue<byte[]>(2)),
            Envelope = JsonSerializer.Deserialize<Envelope>(row.GetString(3), StoredOrder.Json)!,
            Crashes = row.GetInt32(4),
            CancelRequested = row.GetBoolean(5),
            ClaimedAt = sql.ReadTime(row, 6),
            Wakes = row.GetInt32(7),
            HeldPlaces = row.IsDBNull(8) ? "" : row.GetString(8),
            AskedAt = askedAt,
        };
}
