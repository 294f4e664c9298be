using System.Data.Common;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Persistence;

namespace Coordination.Workers;

/// <summary>
/// The table <c>step_claim</c>: who may carry out which attempt. The life of a row:
/// 1. inserted with the inbox row of the message, owned by the receiver (epoch 1) or by nobody;
/// 2. renewed while the agent runs; expires_at in the past means anyone may take it over with the next epoch;
/// 3. closed together with the attempt's answer, by its owner and epoch only;
/// 4. deleted when old.
/// An attempt that waits for something outside has no owner until then.
/// One that its worker cannot carry out (<see cref="Needs"/>) stands aside until one comes that can. All times are the database's.
/// </summary>
internal sealed class ClaimStore(IUnitOfWorkFactory units, WorkerIdentity identity, WorkerOptions options, TimeProvider time)
{
    private const string Columns = "id, epoch, message, envelope, crashes, cancel_requested, claimed_at, wakes, held_places";

    private readonly SqlDialect sql = units.Dialect;
    private readonly string table = units.Dialect.Table("step_claim");

    private StatementParameter Owner => ("owner", identity.Owner, ColumnKind.Text);
    private StatementParameter Ttl => ("ttl", (long)options.LeaseTtl.TotalMilliseconds, ColumnKind.Int64);

    /// <summary>The database clock and, if there is one, the claim of this attempt; opens the transaction in the same round trip.</summary>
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
    /// Adds a claim to the unit of work: ours with a lease, or available to anyone. Whether there was one already is known after the commit, which costs no look before it.
    /// </summary>
    public InsertedRow Insert(IUnitOfWork work, StepClaim claim, bool owned) =>
        Insert(work, claim, owned ? Taken(claim) : Insert(claim, "'open', NULL, 0", sql.Now, null));

    /// <summary>The statement that takes an attempt nobody has a claim of.</summary>
    internal Statement Taken(StepClaim claim) => Insert(claim, "'open', @owner, 1", sql.NowPlus("@ttl"), null, Owner, Ttl);

    /// <summary>Adds a claim to the unit of work that only another worker can take.</summary>
    public InsertedRow InsertAside(IUnitOfWork work, StepClaim claim, Wait.CompatibleWorker needs) =>
        Insert(work, claim, Insert(claim, "'open', NULL, 0", sql.NowPlus("@aside"), needs.Contract, Aside));

    private static InsertedRow Insert(IUnitOfWork work, StepClaim claim, Statement statement)
    {
        var row = new InsertedRow(claim.Id);
        work.Execute(statement with { Inserts = row });
        return row;
    }

    private static StatementParameter Aside => ("aside", Needs.AsideMs, ColumnKind.Int64);

    /// <summary>Remembers that an attempt must not start: a cancellation overtook its order, or it is over with this unit of work.</summary>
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

    /// <summary>Adds to the unit of work: the attempt is over. Fails the whole unit when the claim is not ours any more.</summary>
    public void Close(IUnitOfWork work, StepClaim claim) =>
        // Nobody reads an order that was carried out; kept, it would be written once more with the row.
        work.Execute(Guarded(claim, $"state = 'done', expires_at = {sql.Now}, message = '{{}}', envelope = '{{}}'"));

    /// <summary>Adds to the unit of work: the attempt is alive. Fails the whole unit when the claim is not ours any more.</summary>
    public void Extend(IUnitOfWork work, StepClaim claim) => work.Execute(Guarded(claim, $"expires_at = {sql.NowPlus("@ttl")}", Ttl));

    /// <summary>Adds to the unit of work: nobody works on the attempt for so long, then anyone may; at once where it is to stop, or what it waits for has happened meanwhile. Fails the whole unit when the claim is not ours any more.</summary>
    /// <param name="work">The unit of work.</param>
    /// <param name="claim">The claim.</param>
    /// <param name="pause">For how long.</param>
    /// <param name="heldAt">The place whose stop holds it up; null: it waits for something else.</param>
    public void Rest(IUnitOfWork work, StepClaim claim, TimeSpan pause, string? heldAt = null) =>
        work.Execute(
            Guarded(
                claim,
                // This worker was compatible. If the needs stayed, every compatible worker would resume the step at its next poll.
                "needs_contract = NULL, needs_definition = NULL, "
                    + $"owner = NULL, held = @held, expires_at = CASE WHEN cancel_requested OR wakes <> @wakes THEN {sql.Now} "
                    // Its process had not heard yet that the stop is over: it looks again when it has.
                    + (heldAt is null ? "" : $"WHEN {StopStore.None(sql, "@place")} THEN {sql.NowPlus("@soon")} ")
                    + $"ELSE {sql.NowPlus("@pause")} END"
                    // Kept after the stop: the run reckons by it how long it has stood still.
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
            // What a claim is set to needs no more than the claim: the same words do for many.
            ForMany =
                more.Length == 0
                    ? $$"""UPDATE {{table}} AS c SET {{set}} FROM {rows} WHERE c.id = r."id" AND c.epoch = r."epoch" AND c.owner = r."owner" AND c.state = 'open'"""
                    : null,
            MustAffect = "the claim was taken over (FENCED)",
        };

    /// <summary>Adds to the unit of work: an attempt nobody carries out at the moment is over.</summary>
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

    /// <summary>Adds to the unit of work: whoever carries out the attempt shall stop.</summary>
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

    /// <summary>Which of the agents have claims that wait for somebody, in one statement.</summary>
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

    /// <summary>How many claims wait for somebody like this agent, counted up to <paramref name="limit"/>.</summary>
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
    /// Takes over up to <paramref name="limit"/> claims that wait: of those whose lease has run out the ones whose owner vanished for the second time or more often,
    /// or the others; or those that stand aside for a worker like this one.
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
    /// Renews the leases of running attempts; what is missing from the answer is ours no more. Claims that a journal holds at this moment are renewed one by one: whoever
    /// waits for one lock and holds no other is in nobody's way.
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

    /// <summary>Makes a claim of ours available to anyone; does nothing when it is not ours any more.</summary>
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

    /// <summary>A claim that could not be renewed is nobody's from the end of its lease on; does nothing when somebody else has it.</summary>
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

    /// <summary>Leaves a claim of ours to a worker that can carry it out; does nothing when it is not ours any more.</summary>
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

    /// <summary>Lets some of the steps go on that stops have held of which none is in force any more. Returns their number.</summary>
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

    /// <summary>The deadlines that runs have by now.</summary>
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

    /// <summary>Which of our attempts are not wanted any more.</summary>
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

    /// <summary>Embedded mode, at start: nobody else lives, so every open claim is available. Returns their number.</summary>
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
