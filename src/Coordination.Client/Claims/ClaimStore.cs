using System.Collections.Concurrent;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>
/// A worker's side of the table <c>step_claim</c>, which records which worker may execute which attempt. A row is:
/// 1. inserted with the inbox row of the message, owned by the receiver (epoch 1) or without an owner;
/// 2. renewed while the agent runs; once expires_at has passed, any worker may take it over with the next epoch;
/// 3. closed together with the attempt's reply, only by its owner and epoch;
/// 4. deleted after the retention period.
/// A suspended attempt has no owner until it resumes. An attempt that its worker cannot execute (<see cref="WorkerNeeds"/>) waits for a compatible worker.
/// All times come from the database clock.
/// </summary>
internal sealed partial class ClaimStore(IUnitOfWorkFactory units, ClaimOwner owner, TimeProvider time)
{
    /// <summary>Every attempt of an erased run or ballot counts as closed, also after its claim was deleted.</summary>
    private static readonly ClaimState OfErasedRun = new(Guid.Empty, false, null, 0, false);

    // A team sees a journal only through its claim, which the statement that inserts the claim cannot see yet.
    private const string HasNoJournal = """
        NOT (SELECT row_security_active('coordination.effect_journal')) AND (SELECT j.seq FROM coordination.effect_journal j
          WHERE j.run_id = step_claim.run_id AND j.step_id = step_claim.step_id ORDER BY j.seq DESC LIMIT 1) IS NULL
        """;

    private readonly ConcurrentDictionary<(string, string), string> inserts = new();
    private readonly ConcurrentDictionary<string, (string One, string Many)> updates = new(StringComparer.Ordinal);
    private readonly SqlDialect sql = units.Dialect;
    private readonly string table = units.Dialect.Table("step_claim");

    private StatementParameter Owner => ("owner", owner.Name, ColumnKind.Text);
    private StatementParameter Ttl => Span("ttl", owner.LeaseTtl);

    /// <summary>Reads the database clock and the attempt's claim, if any, and opens the transaction in the same round trip.</summary>
    public async ValueTask<(DateTimeOffset Now, ClaimState? Claim)> FindAsync(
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
                SELECT clock.now, c.id, c.state, c.owner, c.epoch, c.expires_at <= clock.now, {ErasureTime.Of(sql, "@run")}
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
                    !row.IsDBNull(6) ? OfErasedRun
                    : row.IsDBNull(1) ? null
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
    /// The row's condition is that the step has no journal.
    /// </summary>
    public InsertedRow Insert(IUnitOfWork work, StepClaim claim, bool owned) =>
        Insert(work, claim, owned ? Taken(claim) : Insert(claim, "'open', NULL, 0", sql.Now, null));

    /// <summary>Builds the statement that claims an unclaimed attempt for this worker.</summary>
    internal Statement Taken(StepClaim claim) => Insert(claim, "'open', @owner, 1", sql.NowPlus("@ttl"), null, Owner, Ttl);

    /// <summary>Adds a claim to the unit of work that waits for a compatible worker.</summary>
    public InsertedRow InsertIncompatible(IUnitOfWork work, StepClaim claim, WakeKey.Worker needs) =>
        Insert(work, claim, Insert(claim, "'open', NULL, 0", sql.NowPlus("@aside"), needs.Contract, Incompatible));

    private static InsertedRow Insert(IUnitOfWork work, StepClaim claim, Statement statement)
    {
        var row = new InsertedRow(claim.Id, HasNoJournal);
        work.Execute(statement with { Inserts = row });
        return row;
    }

    private static StatementParameter Incompatible => ("aside", WorkerNeeds.IncompatibleMs, ColumnKind.Int64);

    /// <summary>Records that an attempt must not start: a cancellation overtook its command, or this unit of work completes it.</summary>
    public void InsertDone(IUnitOfWork work, StepClaim claim) =>
        work.Execute(
            Insert(claim, "'done', NULL, 0", sql.Now, null) with
            {
                MustAffect =
                    $"attempt {claim.Command.Attempt} of step {claim.Command.StepId} of run {claim.Command.RunId} was claimed at the same moment",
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
            inserts.GetOrAdd((stateOwnerEpoch, expires), static (values, store) => store.InsertText(values.Item1, values.Item2), this),
            [
                ("id", claim.Id, ColumnKind.Uuid),
                ("run", claim.Command.RunId, ColumnKind.Uuid),
                ("step", claim.Command.StepId, ColumnKind.Text),
                ("attempt", claim.Command.Attempt, ColumnKind.Int32),
                ("compensating", claim.Command.Compensating, ColumnKind.Bool),
                ("agent", claim.Command.AgentType, ColumnKind.Text),
                ("tenant", claim.Envelope.Tenant, ColumnKind.Text),
                ("needs_contract", needsContract, ColumnKind.Text),
                ("message", StoredCommand.Write(claim.Command), ColumnKind.Bytes),
                ("envelope", StoredCommand.Write(claim.Envelope), ColumnKind.Text),
                .. claim.Lane.Parameters,
                .. more,
            ]
        );

    private string InsertText(string stateOwnerEpoch, string expires) =>
        $"""
            INSERT INTO {table} (id, run_id, step_id, attempt, compensating, agent_type, tenant, state, owner, epoch, crashes, expires_at,
              cancel_requested, needs_contract, message, envelope, created_at, claimed_at, turn_rank, fairness_key)
            VALUES (@id, @run, @step, @attempt, @compensating, @agent, @tenant, {stateOwnerEpoch}, 0, {expires},
              FALSE, @needs_contract, @message, @envelope, {sql.Now}, {sql.Now}, @turn_rank, @fairness_key)
            ON CONFLICT (run_id, step_id, attempt, compensating) DO NOTHING
            """;

    /// <summary>Closes the claim in the unit of work. The whole unit fails if this worker no longer owns the claim.</summary>
    public void Close(IUnitOfWork work, StepClaim claim) =>
        // An executed command is never read again. Clearing it avoids rewriting it with the row.
        work.Execute(Guarded(claim, $"state = 'done', expires_at = {sql.Now}, message = '{{}}', envelope = '{{}}'"));

    /// <summary>Extends the lease in the unit of work. The whole unit fails if this worker no longer owns the claim.</summary>
    public void Extend(IUnitOfWork work, StepClaim claim) => work.Execute(Guarded(claim, $"expires_at = {sql.NowPlus("@ttl")}", Ttl));

    /// <summary>Suspends the claim in the unit of work; a cancelled or woken one is due at once. The unit fails if the claim was lost.</summary>
    /// <param name="work">The unit of work.</param>
    /// <param name="claim">The claim.</param>
    /// <param name="key">What wakes it besides <see cref="WakeKey.Step"/>.</param>
    /// <param name="pause">How long until any worker may resume the attempt without a wake-up.</param>
    /// <param name="worked">How long this owner has worked.</param>
    /// <param name="hasProgressed">Whether it has reached the wait with new results, which shows that the attempt is not stuck at a crash.</param>
    public void Suspend(IUnitOfWork work, StepClaim claim, WakeKey? key, TimeSpan pause, TimeSpan worked, bool hasProgressed)
    {
        // This worker was compatible. If the needs stayed, every compatible worker would resume the step at its next poll.
        const string NoNeeds = "needs_contract = NULL, needs_definition = NULL";
        (string Set, string Due, StatementParameter[] Values) by = key switch
        {
            WakeKey.Worker needs => (
                "held = FALSE, needs_contract = COALESCE(@contract, needs_contract), needs_definition = COALESCE(@definition, needs_definition)",
                $"ELSE {sql.NowPlus("@aside")}",
                [("contract", needs.Contract, ColumnKind.Text), ("definition", needs.Definition, ColumnKind.Text), Incompatible]
            ),
            WakeKey.Stop { Scope: { } scope } => (
                // The scopes stay after the stop ends, because the run computes its pause duration from them.
                $"{NoNeeds}, held = TRUE, held_places = CASE WHEN {sql.Contains("COALESCE(held_places, '')", "@scope")} THEN held_places ELSE COALESCE(held_places, '') || @scope END",
                // If the stop has ended and this process does not know yet, the step resumes once the cached stops have been refreshed.
                $"WHEN {StopStore.None(sql, "@scope")} THEN {sql.NowPlus("@soon")} ELSE {sql.NowPlus("@pause")}",
                [("scope", StopScopes.Line(scope), ColumnKind.Text), Span("soon", KnownStops.Fresh), Span("pause", pause)]
            ),
            _ => ($"{NoNeeds}, held = FALSE", $"ELSE {sql.NowPlus("@pause")}", [Span("pause", pause)]),
        };
        work.Execute(
            Guarded(
                claim,
                $"owner = NULL, {by.Set}, worked_ms = worked_ms + @worked, {(hasProgressed ? "crashes = 0, " : "")}"
                    + $"expires_at = CASE WHEN cancel_requested OR wakes <> @wakes THEN {sql.Now} {by.Due} END",
                [("wakes", claim.Wakes, ColumnKind.Int32), ("worked", (long)worked.TotalMilliseconds, ColumnKind.Int64), .. by.Values]
            )
        );
    }

    private static StatementParameter Span(string name, TimeSpan time) =>
        (name, Math.Max(0, (long)time.TotalMilliseconds), ColumnKind.Int64);

    /// <summary>Wakes at most <paramref name="limit"/> steps that wait for the key, and returns their number.</summary>
    public Task<int> WakeAsync(WakeKey key, int limit, CancellationToken cancellationToken) =>
        units.ExecuteAsync(key.Wake(sql, limit), cancellationToken);

    /// <summary>Makes a claim that this worker has suspended due at once.</summary>
    public Task ResumeAsync(StepClaim claim) =>
        units.ExecuteAsync(
            new Statement(
                $"UPDATE {table} SET expires_at = {sql.Now} WHERE id = @id AND epoch = @epoch AND owner IS NULL AND state = 'open'",
                ("id", claim.Id, ColumnKind.Uuid),
                ("epoch", claim.Epoch, ColumnKind.Int64)
            )
        );

    private Statement Guarded(StepClaim claim, string set, params StatementParameter[] more)
    {
        var (one, many) = updates.GetOrAdd(
            set,
            static (set, table) =>
                (
                    $"UPDATE {table} SET {set} WHERE id = @id AND epoch = @epoch AND owner = @owner AND state = 'open'",
                    $$"""UPDATE {{table}} AS c SET {{set}} FROM {rows} WHERE c.id = r."id" AND c.epoch = r."epoch" AND c.owner = r."owner" AND c.state = 'open'"""
                ),
            table
        );
        return new(one, [("id", claim.Id, ColumnKind.Uuid), ("epoch", claim.Epoch, ColumnKind.Int64), Owner, .. more])
        {
            // Without further parameters, one statement can update many claims in a batch.
            ForMany = more.Length == 0 ? many : null,
            MustAffect = JournalStore.Fenced,
        };
    }

    /// <summary>Closes as cancelled, in the unit of work, a claim that no worker is executing.</summary>
    public void CloseAvailable(IUnitOfWork work, ClaimState claim) => Cancel(work, claim, $", state = 'done', expires_at = {sql.Now}");

    /// <summary>Requests in the unit of work that the claim's owner cancels the attempt. With force, that includes its effects in flight.</summary>
    public void RequestCancel(IUnitOfWork work, ClaimState claim, bool force = false) =>
        Cancel(work, claim, force ? ", abandoned = TRUE" : "");

    private void Cancel(IUnitOfWork work, ClaimState claim, string andSet) =>
        work.Execute(
            new Statement(
                $"UPDATE {table} SET cancel_requested = TRUE{andSet} WHERE id = @id AND epoch = @epoch AND state = 'open'",
                ("id", claim.Id, ColumnKind.Uuid),
                ("epoch", claim.Epoch, ColumnKind.Int64)
            )
            {
                MustAffect = "the claim was taken over at the same moment",
            }
        );

    /// <summary>Releases a claim to any worker. Does nothing if this worker no longer owns it.</summary>
    public Task<int> ReleaseAsync(StepClaim claim, CancellationToken cancellationToken) =>
        units.ExecuteAsync(IfOwned(claim, $"owner = NULL, expires_at = {sql.Now}"), cancellationToken);

    /// <summary>Ends a lease but leaves its owner, so that the takeover counts as a crash.</summary>
    public Task<int> ExpireAsync(StepClaim claim, CancellationToken cancellationToken) =>
        units.ExecuteAsync(IfOwned(claim, $"expires_at = {sql.Now}"), cancellationToken);

    /// <summary>Clears the owner of a claim that could not be renewed, but leaves its expiry. Does nothing after a takeover.</summary>
    /// <returns>False if the claim stayed locked.</returns>
    public async Task<bool> TryDisownAsync(StepClaim claim, TimeSpan wait, CancellationToken cancellationToken) =>
        await LockWaits.TryCommitAsync(units, IfOwned(claim, "owner = NULL"), _ => true, wait, cancellationToken) is not null;

    private Statement IfOwned(StepClaim claim, string set) => Guarded(claim, set) with { ForMany = null, MustAffect = null };

    /// <summary>Finds this worker's attempts whose cancellation was requested, and whether their runs have stopped waiting for them.</summary>
    public Task<IReadOnlyList<(Guid Id, long Epoch, bool IsAbandoned)>> CancelledAsync(CancellationToken cancellationToken) =>
        units.QueryAsync(
            new Statement($"SELECT id, epoch, abandoned FROM {table} WHERE state = 'open' AND cancel_requested AND owner = @owner", Owner),
            row => (sql.ReadGuid(row, 0), row.GetInt64(1), row.GetBoolean(2)),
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
    // csharpier-ignore
    public Task<int> CleanAsync(TimeSpan keep, int limit, CancellationToken cancellationToken) =>
        units.ExecuteAsync(
            new Statement(
                $"""
                DELETE FROM {table} WHERE id IN (
                  SELECT id FROM {table} WHERE state = 'done' AND expires_at < (SELECT {sql.NowPlus("@keep")}) ORDER BY expires_at LIMIT @limit {sql.ForUpdateSkipLocked})
                """,
                ("keep", -(long)keep.TotalMilliseconds, ColumnKind.Int64),
                ("limit", limit, ColumnKind.Int32)
            ),
            cancellationToken
        );
}
