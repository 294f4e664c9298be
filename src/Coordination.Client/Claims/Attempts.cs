using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>
/// The dispatcher's side of the table <c>step_claim</c>. A worker inserts an attempt's row when it claims the command, so an ordinary step costs its run no write here.
/// The dispatcher writes the row only if a command has waited long or has locks (open to any worker) or is withdrawn (done). Both sides insert the same key, so the first commit wins
/// and the other side sees it.
/// </summary>
internal sealed partial class Attempts(IUnitOfWorkFactory units, Func<IEnumerable<string>> localAgentTypes, TimeProvider time)
{
    private readonly SqlDialect sql = units.Dialect;

    private const string Columns =
        "id, run_id, step_id, attempt, compensating, agent_type, tenant, state, owner, epoch, crashes, expires_at, cancel_requested, message, envelope, "
        + "created_at, claimed_at";

    private readonly string table = units.Dialect.Table("step_claim");
    private readonly string types = $"SELECT agent_type FROM {units.Dialect.Table("agent_type")} t WHERE claims";
    private volatile HashSet<string> claiming = new(StringComparer.Ordinal);
    private long readAt;
    private static readonly TimeSpan ReadAgain = TimeSpan.FromSeconds(1);

    /// <summary>Whether the workers of this type claim their commands. External workers, which do not use the library, never do.</summary>
    /// <param name="work">The caller's unit of work, whose connection is used.</param>
    /// <param name="agentType">The type.</param>
    /// <param name="cancellationToken">Cancels.</param>
    /// <param name="fresh">Bypasses the one-second cache of negative results.</param>
    public async ValueTask<bool> AreClaimedAsync(
        IUnitOfWork work,
        string agentType,
        CancellationToken cancellationToken,
        bool fresh = false
    )
    {
        // A type that has used claims keeps doing so. Query only for types that this process has not seen claiming.
        if (!claiming.Contains(agentType) && (fresh || readAt == 0 || time.GetElapsedTime(readAt) >= ReadAgain))
        {
            // Local agents claim commands even before their announcement is handled.
            var local = localAgentTypes().ToList();
            if (local.Contains(agentType, StringComparer.Ordinal))
            {
                claiming = claiming.Concat(local).ToHashSet(StringComparer.Ordinal);
            }
            else
            {
                claiming = (await ClaimingAsync(work, cancellationToken)).Concat(local).ToHashSet(StringComparer.Ordinal);
                readAt = time.GetTimestamp();
            }
        }
        return claiming.Contains(agentType);
    }

    private async Task<HashSet<string>> ClaimingAsync(IUnitOfWork work, CancellationToken cancellationToken)
    {
        // Workers of the first release claim without announcing it, so their open claims count too. An embedded store has no workers outside this process.
        var held = sql.IsEmbedded ? "" : $" OR EXISTS (SELECT 1 FROM {table} c WHERE c.agent_type = t.agent_type AND c.state = 'open')";
        return [.. await work.QueryAsync(new Statement(types + held), row => row.GetString(0), cancellationToken)];
    }

    /// <summary>Looks up the state of an attempt in the claims table.</summary>
    public async ValueTask<AttemptPoll> PollAsync(
        IUnitOfWork work,
        AttemptKey attempt,
        DateTimeOffset now,
        CancellationToken cancellationToken
    )
    {
        if (!await AreClaimedAsync(work, attempt.AgentType, cancellationToken))
            return default;
        var found = await work.QueryAsync(
            new Statement(
                $"""
                SELECT c.state, c.expires_at, c.state = 'done' AND EXISTS (SELECT 1 FROM {sql.Table("outbox")}
                  WHERE due_at <= (SELECT {sql.NowPlus("60000")}) AND group_id = @run AND token IS NULL),
                  d.reason, d.detail
                FROM {table} AS c LEFT JOIN (SELECT reason, detail FROM {sql.Table("dead_letter")}
                  WHERE group_id = @run AND state = 'open' AND endpoint = @runs AND message_type LIKE 'step.%'
                  AND reason NOT IN ('{ReasonCode.SenderMismatch}', '{ReasonCode.UnregisteredSender}') AND {IsOfOwnTeam} ORDER BY id DESC LIMIT 1) AS d ON c.state = 'done'
                WHERE c.run_id = @run AND c.step_id = @step AND c.attempt = @attempt
                """,
                ("run", attempt.RunId, ColumnKind.Uuid),
                ("step", attempt.StepId, ColumnKind.Text),
                ("attempt", attempt.Number, ColumnKind.Int32),
                ("type", $",{attempt.AgentType},", ColumnKind.Text),
                ("runs", Wire.RunsEndpoint, ColumnKind.Text)
            ),
            row =>
                (
                    IsOpen: row.GetString(0) == "open",
                    At: sql.ReadTime(row, 1),
                    IsSending: row.GetBoolean(2),
                    Parked: row.IsDBNull(3)
                        ? null
                        : new ParkedReply(row.GetString(3), Short($"its result is a dead letter: {row.GetString(4)}"))
                ),
            cancellationToken
        );
        return found switch
        {
            [] => new AttemptPoll(AttemptState.Queued),
            [{ IsOpen: true } or { IsSending: true }, ..] => new AttemptPoll(AttemptState.Claimed),
            [var (_, endedAt, _, parked), ..] => new AttemptPoll(AttemptState.Over, endedAt < now ? now - endedAt : TimeSpan.Zero, parked),
        };
    }

    /// <summary>Any team can send an invalid message about any run. Only a dead letter of the step's own team, or of no team, can be the step's result.</summary>
    private string IsOfOwnTeam =>
        $"""
            NOT {HasHeader(Team.AuthorHeader, "")} AND (NOT {HasHeader(Team.Header, "")} OR EXISTS (SELECT 1 FROM {sql.Table("team")} t
              WHERE {HasHeader(Team.Header, $"{Team.LoginOf("")}' || t.name || '\"")}
                AND {sql.Contains("',' || t.agents || ',' || t.voters || ','", "@type")}))
            """;

    private string HasHeader(string name, string value) => sql.Contains("COALESCE(meta, '')", $"'\"{name}\":\"{value}'");

    private static string Short(string text) => text.Length <= 500 ? text : text[..500];

    /// <summary>Builds a query that returns a row while the claim is open and no other worker has taken it over.</summary>
    public static Sql IsOwned(StepClaim claim) =>
        $"SELECT 1 FROM coordination.step_claim WHERE id = {claim.Id} AND epoch = {claim.Epoch} AND state = 'open'";

    /// <summary>Returns an SQL condition that is true while a worker owns the attempt and epoch in the columns of the given table.</summary>
    public static string IsRunning(SqlDialect sql, string of) =>
        $"""
            EXISTS (SELECT 1 FROM {sql.Table("step_claim")} c WHERE c.run_id = {of}.run_id AND c.step_id = {of}.step_id
              AND c.attempt = {of}.attempt
              AND c.epoch = {of}.epoch AND c.state = 'open' AND c.owner IS NOT NULL)
            """;

    /// <summary>Returns an SQL condition that locks the open claims of the step in the columns of the given table, or is false if it would have to wait.</summary>
    public static string TryLock(SqlDialect sql, string of) =>
        LockWaits.TryLock(
            sql,
            $"{sql.Table("step_claim")} c WHERE c.run_id = {of}.run_id AND c.step_id = {of}.step_id AND c.state = 'open'"
        );

    /// <summary>Wakes the steps that wait for the key when the unit of work commits.</summary>
    public void Wake(IUnitOfWork work, WakeKey key) => work.Execute(key.Wake(sql));

    /// <summary>Stores a command as an open claim for any worker of its type, in case its message was lost.</summary>
    public void LeaveForAnyone(IUnitOfWork work, IStepMessage command, string agentType, Envelope envelope)
    {
        var message = JsonSerializer.SerializeToNode(command, command.GetType(), StoredCommand.Json)!.AsObject();
        message["compensating"] = command is CompensateStep;
        // Ordinary steps take the columns' defaults, so that they also work before the workers' tables are migrated.
        var lane = Lane.Of(command, envelope.Tenant);
        var (columns, values) = lane.IsOrdinary ? ("", "") : (", turn_rank, fairness_key", ", @turn_rank, @fairness_key");
        work.Execute(
            new Statement(
                $"INSERT INTO {table} ({Columns}{columns}) VALUES ({Row("'open'", sql.Now)}{values}) ON CONFLICT (run_id, step_id, attempt, compensating) DO NOTHING",
                [
                    .. Values(
                        new AttemptKey(
                            command.RunId,
                            command.StepId,
                            command.Attempt,
                            command is CompensateStep,
                            agentType,
                            envelope.Tenant
                        )
                    ),
                    ("message", JsonSerializer.SerializeToUtf8Bytes(message), ColumnKind.Bytes),
                    ("envelope", StoredCommand.Write(envelope), ColumnKind.Text),
                    .. lane.IsOrdinary ? [] : lane.Parameters,
                ]
            )
        );
    }

    /// <summary>
    /// Withdraws an attempt. If no worker has started it, it ends and the result is true; otherwise its worker is asked to cancel it. With <paramref name="force"/>, no
    /// other worker resumes it either.
    /// </summary>
    /// <param name="work">The unit of work of the decision.</param>
    /// <param name="attempt">The attempt.</param>
    /// <param name="keep">How long the command may still arrive.</param>
    /// <param name="force">Whether the run stops waiting for a result.</param>
    /// <param name="cancellationToken">Cancels.</param>
    public async ValueTask<bool> WithdrawAsync(
        IUnitOfWork work,
        AttemptKey attempt,
        TimeSpan keep,
        bool force,
        CancellationToken cancellationToken
    )
    {
        // Free: never claimed or, with force, without a live owner. An attempt that is suspended or waits for a compatible worker becomes due for any worker now.
        var free = $"(c.epoch = 0 OR (@force AND (c.owner IS NULL OR c.expires_at <= {sql.Now})))";
        var ended = await work.QueryAsync(
            new Statement(
                $"""
                INSERT INTO {table} AS c ({Columns}) VALUES ({Row("'done'", sql.NowPlus("@keep"))})
                ON CONFLICT (run_id, step_id, attempt, compensating) DO UPDATE SET cancel_requested = TRUE, abandoned = c.abandoned OR @force,
                  state = CASE WHEN {free} THEN 'done' ELSE c.state END,
                  expires_at = CASE WHEN {free} THEN excluded.expires_at WHEN c.owner IS NULL THEN {sql.Now} ELSE c.expires_at END
                WHERE c.state = 'open'
                RETURNING state = 'done' AND epoch = 0
                """,
                [.. Refusal(attempt, keep), ("force", force, ColumnKind.Bool)]
            ),
            row => row.GetBoolean(0),
            cancellationToken
        );
        return ended is [true];
    }

    /// <summary>Withdraws attempts that no worker has started. It waits for no lock and takes part in the group commit.</summary>
    public void Refuse(IUnitOfWork work, IReadOnlyCollection<AttemptKey> attempts, TimeSpan keep)
    {
        foreach (var attempt in attempts)
        {
            work.Execute(
                new Statement(
                    $"INSERT INTO {table} ({Columns}) VALUES ({Row("'done'", sql.NowPlus("@keep"))}) ON CONFLICT DO NOTHING",
                    Refusal(attempt, keep)
                )
            );
        }
        // Also end attempts that were stored as open claims meanwhile. A row that a worker is claiming right now counts as started and is skipped.
        foreach (var run in attempts.Select(attempt => attempt.RunId).Distinct())
        {
            work.Execute(
                new Statement(
                    $"""
                    UPDATE {table} SET state = 'done', cancel_requested = TRUE, expires_at = {sql.NowPlus("@keep")}
                    WHERE id IN (SELECT id FROM {table} WHERE run_id = @run AND state = 'open' AND epoch = 0 {sql.ForUpdateSkipLocked})
                    """,
                    ("run", run, ColumnKind.Uuid),
                    ("keep", (long)keep.TotalMilliseconds, ColumnKind.Int64)
                )
            );
        }
    }

    private static StatementParameter[] Refusal(AttemptKey attempt, TimeSpan keep) =>
        [
            .. Values(attempt),
            ("message", "{}"u8.ToArray(), ColumnKind.Bytes),
            ("envelope", "{}", ColumnKind.Text),
            ("keep", Math.Max(0, (long)keep.TotalMilliseconds), ColumnKind.Int64),
        ];

    private string Row(string state, string expires) =>
        $"@id, @run, @step, @attempt, @compensating, @agent, @tenant, {state}, NULL, 0, 0, {expires}, FALSE, @message, @envelope, {sql.Now}, {sql.Now}";

    private static StatementParameter[] Values(AttemptKey attempt) =>
        [
            ("id", Guid.CreateVersion7(), ColumnKind.Uuid),
            ("run", attempt.RunId, ColumnKind.Uuid),
            ("step", attempt.StepId, ColumnKind.Text),
            ("attempt", attempt.Number, ColumnKind.Int32),
            ("compensating", attempt.Compensating, ColumnKind.Bool),
            ("agent", attempt.AgentType, ColumnKind.Text),
            ("tenant", attempt.Tenant, ColumnKind.Text),
        ];
}

/// <summary>Identifies an attempt and the agent type that executes it.</summary>
/// <param name="RunId">The run, or the ballot.</param>
/// <param name="StepId">The step, or the vote.</param>
/// <param name="Number">The attempt number.</param>
/// <param name="Compensating">Whether the attempt compensates the step.</param>
/// <param name="AgentType">The agent type that executes it.</param>
/// <param name="Tenant">The run's tenant.</param>
internal sealed record AttemptKey(Guid RunId, string StepId, int Number, bool Compensating, string AgentType, string Tenant);

/// <summary>The result of looking up an attempt.</summary>
/// <param name="State">The attempt's state.</param>
/// <param name="Since">The time since it ended.</param>
/// <param name="Parked">Why its result became a dead letter.</param>
internal readonly record struct AttemptPoll(AttemptState State, TimeSpan Since = default, ParkedReply? Parked = null)
{
    /// <summary>When a command to an external worker times out; null until it is sent.</summary>
    public DateTimeOffset? Until { get; init; }
}

/// <summary>A result that became a dead letter and never reached the run.</summary>
/// <param name="Reason">A reason code.</param>
/// <param name="Detail">A human-readable explanation.</param>
internal sealed record ParkedReply(string Reason, string Detail);

/// <summary>The state of an attempt on the workers' side.</summary>
internal enum AttemptState
{
    /// <summary>Not tracked: the type has external workers, and the first release sent the command.</summary>
    Unknown,

    /// <summary>The command for an external worker is held back and not sent yet.</summary>
    Held,

    /// <summary>The command was sent to an external worker.</summary>
    Sent,

    /// <summary>No worker has claimed the command.</summary>
    Queued,

    /// <summary>A worker is executing the attempt or will do so, and enforces its timeout.</summary>
    Claimed,

    /// <summary>The attempt ended, but its result has not arrived.</summary>
    Over,

    /// <summary>No worker started the attempt in time, so the host has withdrawn it to release its locks.</summary>
    Withdrawn,
}
