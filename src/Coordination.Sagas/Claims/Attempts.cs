using System.Text.Json;
using System.Text.Json.Serialization;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Sagas.Claims;

/// <summary>
/// The orderer's side of the table <c>step_claim</c>. A worker adds the row of an attempt when it takes the order; until then there is none, and an ordinary
/// step costs its run nothing here. Only when an order has waited for long, or is not wanted any more, the row is written here: left for anyone, or
/// over. Both sides add the same key, so whichever commits first wins and the other sees it.
/// </summary>
internal sealed class Attempts(IUnitOfWorkFactory units, Func<IEnumerable<string>> localAgentTypes, TimeProvider time)
{
    private readonly SqlDialect sql = units.Dialect;

    // As the workers store an order: they read what is written here.
    private static readonly JsonSerializerOptions Stored = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        MaxDepth = 64,
    };

    private const string Columns =
        "id, run_id, step_id, attempt, compensating, agent_type, tenant, state, owner, epoch, crashes, expires_at, cancel_requested, message, envelope, "
        + "created_at, claimed_at";

    private readonly string table = units.Dialect.Table("step_claim");
    private readonly string types = $"SELECT agent_type FROM {units.Dialect.Table("agent_type")} t WHERE claims";
    private volatile HashSet<string> claiming = new(StringComparer.Ordinal);
    private long readAt;
    private volatile bool areThereClaims;
    private static readonly TimeSpan ReadAgain = TimeSpan.FromSeconds(1);

    /// <summary>Whether workers of this type take orders by claims. Without the library nobody does.</summary>
    /// <param name="work">The unit of work that wants to know: it has a connection.</param>
    /// <param name="agentType">The type.</param>
    /// <param name="cancellationToken">Cancels.</param>
    /// <param name="fresh">An answer of a second ago will not do.</param>
    public async ValueTask<bool> AreClaimedAsync(
        IUnitOfWork work,
        string agentType,
        CancellationToken cancellationToken,
        bool fresh = false
    )
    {
        // A type that was once served so stays so: read only for one that this process has not met as such.
        if (!claiming.Contains(agentType) && (fresh || readAt == 0 || time.GetElapsedTime(readAt) >= ReadAgain))
        {
            // Agents of this very process claim before their announcement has been handled.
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
        // Workers of the first release claim, too, and do not say so: what they hold at the moment tells. Embedded there are none beside this process.
        var held =
            sql.IsEmbedded || !await AreThereClaimsAsync(work, cancellationToken)
                ? ""
                : $" OR EXISTS (SELECT 1 FROM {table} c WHERE c.agent_type = t.agent_type AND c.state = 'open')";
        return [.. await work.QueryAsync(new Statement(types + held), row => row.GetString(0), cancellationToken)];
    }

    /// <summary>A host of runs alone need not have the workers' tables.</summary>
    private async Task<bool> AreThereClaimsAsync(IUnitOfWork work, CancellationToken cancellationToken) =>
        await work.QueryAsync(
            new Statement("SELECT to_regclass(@table) IS NOT NULL", ("table", table, ColumnKind.Text)),
            row => row.GetBoolean(0),
            cancellationToken
        )
            is [true];

    /// <summary>Where an attempt stands with the workers of its type.</summary>
    public async ValueTask<AttemptLook> LookAsync(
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
                        : new ParkedAnswer(row.GetString(3), Short($"its result is a dead letter: {row.GetString(4)}"))
                ),
            cancellationToken
        );
        return found switch
        {
            [] => new AttemptLook(AttemptPlace.Queued),
            [{ IsOpen: true } or { IsSending: true }, ..] => new AttemptLook(AttemptPlace.Claimed),
            [var (_, endedAt, _, parked), ..] => new AttemptLook(AttemptPlace.Over, endedAt < now ? now - endedAt : TimeSpan.Zero, parked),
        };
    }

    /// <summary>Any team can send an invalid message about any run. Only a dead letter of the step's own team, or of no team, can be the step's answer.</summary>
    private string IsOfOwnTeam =>
        $"""
            NOT {HasHeader(Team.AuthorHeader, "")} AND (NOT {HasHeader(Team.Header, "")} OR EXISTS (SELECT 1 FROM {sql.Table("team")} t
              WHERE {HasHeader(Team.Header, $"{Team.LoginOf("")}' || t.name || '\"")} AND {sql.Contains(
                "',' || t.agents || ',' || t.voters || ','",
                "@type"
            )}))
            """;

    private string HasHeader(string name, string value) => sql.Contains("COALESCE(meta, '')", $"'\"{name}\":\"{value}'");

    private static string Short(string text) => text.Length <= 500 ? text : text[..500];

    /// <summary>A step may go on: a run that it has called is over. Whoever is about to rest sees it, too.</summary>
    public async ValueTask WakeAsync(IUnitOfWork work, Guid runId, string stepId, CancellationToken cancellationToken)
    {
        // Whoever calls runs without the library waits in its own way.
        if (!sql.IsEmbedded && !(areThereClaims |= await AreThereClaimsAsync(work, cancellationToken)))
            return;
        work.Execute(
            new Statement(
                $"""
                UPDATE {table} SET wakes = wakes + 1, expires_at = CASE WHEN owner IS NULL THEN {sql.Now} ELSE expires_at END
                WHERE run_id = @run AND step_id = @step AND state = 'open' AND needs_contract IS NULL AND needs_definition IS NULL
                """,
                ("run", runId, ColumnKind.Uuid),
                ("step", stepId, ColumnKind.Text)
            )
        );
    }

    /// <summary>Leaves an order for any worker of its type, whatever became of the message that carried it.</summary>
    public void LeaveForAnyone(IUnitOfWork work, IStepMessage order, string agentType, Envelope envelope)
    {
        var message = JsonSerializer.SerializeToNode(order, order.GetType(), Stored)!.AsObject();
        message["compensating"] = order is CompensateStep;
        work.Execute(
            new Statement(
                $"INSERT INTO {table} ({Columns}) VALUES ({Row("'open'", sql.Now)}) ON CONFLICT (run_id, step_id, attempt, compensating) DO NOTHING",
                [
                    .. Values(
                        new AttemptKey(order.RunId, order.StepId, order.Attempt, order is CompensateStep, agentType, envelope.Tenant)
                    ),
                    ("message", JsonSerializer.SerializeToUtf8Bytes(message), ColumnKind.Bytes),
                    ("envelope", JsonSerializer.Serialize(envelope, Stored), ColumnKind.Text),
                ]
            )
        );
    }

    /// <summary>
    /// Takes back an attempt: one that nobody has begun is over, and true is the answer; whoever carries it out is asked to stop. With
    /// <paramref name="force"/> nobody resumes it either.
    /// </summary>
    /// <param name="work">The unit of work of the decision.</param>
    /// <param name="attempt">The attempt.</param>
    /// <param name="keep">How long its order may still arrive.</param>
    /// <param name="force">Nobody waits for an answer.</param>
    /// <param name="cancellationToken">Cancels.</param>
    public async ValueTask<bool> WithdrawAsync(
        IUnitOfWork work,
        AttemptKey attempt,
        TimeSpan keep,
        bool force,
        CancellationToken cancellationToken
    )
    {
        // Nobody has it: it was never taken, or, with force, its worker is gone. One that rests, or waits for a worker of its version, is answered by any worker now.
        var free = $"(c.epoch = 0 OR (@force AND (c.owner IS NULL OR c.expires_at <= {sql.Now})))";
        var ended = await work.QueryAsync(
            new Statement(
                $"""
                INSERT INTO {table} AS c ({Columns}) VALUES ({Row("'done'", sql.NowPlus("@keep"))})
                ON CONFLICT (run_id, step_id, attempt, compensating) DO UPDATE SET cancel_requested = TRUE,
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

    /// <summary>Takes back what nobody has begun, without waiting for anybody: with the commit, and in the group's transaction.</summary>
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
        // Stored for anyone meanwhile. Who takes one at this moment has begun it.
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

/// <summary>Names an attempt, and who is to carry it out.</summary>
/// <param name="RunId">The run, or the ballot.</param>
/// <param name="StepId">The step, or the vote.</param>
/// <param name="Number">Which attempt.</param>
/// <param name="Compensating">It undoes the step.</param>
/// <param name="AgentType">Whose workers.</param>
/// <param name="Tenant">Of the run.</param>
internal sealed record AttemptKey(Guid RunId, string StepId, int Number, bool Compensating, string AgentType, string Tenant);

/// <summary>What was found of an attempt.</summary>
/// <param name="Place">Where it stands.</param>
/// <param name="Since">How long it has been over.</param>
/// <param name="Parked">Why its answer was refused.</param>
internal readonly record struct AttemptLook(AttemptPlace Place, TimeSpan Since = default, ParkedAnswer? Parked = null)
{
    /// <summary>When an order to an agent without the library is given up; null before it is sent.</summary>
    public DateTimeOffset? Until { get; init; }
}

/// <summary>An answer that never reached the run.</summary>
/// <param name="Reason">A reason code.</param>
/// <param name="Detail">For a person to read.</param>
internal sealed record ParkedAnswer(string Reason, string Detail);

/// <summary>Where an attempt stands with the workers of its type.</summary>
internal enum AttemptPlace
{
    /// <summary>Nobody can say: the type is served without the library, and the first release sent the order.</summary>
    Unknown,

    /// <summary>For an agent without the library, and not sent yet.</summary>
    Held,

    /// <summary>With an agent without the library.</summary>
    Sent,

    /// <summary>Nobody has taken it.</summary>
    Queued,

    /// <summary>A worker carries it out, or one will: it keeps the attempt's time.</summary>
    Claimed,

    /// <summary>It ended, and its answer has not arrived.</summary>
    Over,
}
