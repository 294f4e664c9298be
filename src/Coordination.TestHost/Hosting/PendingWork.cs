using Coordination.Persistence;

namespace Coordination.TestHost;

internal enum WorkKind
{
    /// <summary>An outbox row, which may be a timer.</summary>
    Message,
    Claim,
    Schedule,

    /// <summary>The delay after which a revoked lock is free.</summary>
    LockDelay,
}

/// <summary>Something that the engine is doing, or will do at a stored time.</summary>
/// <param name="Kind">Where it is stored.</param>
/// <param name="Name">The message type, agent type, schedule or lock.</param>
/// <param name="DueAt">When the engine takes it up.</param>
internal sealed record PendingWork(WorkKind Kind, string Name, DateTimeOffset DueAt)
{
    public Guid? RunId { get; init; }

    public string? StepId { get; init; }

    /// <summary>Whether a message is in transit, or an agent is executing.</summary>
    public bool IsActive { get; init; }

    /// <summary>The kind of a run's timer.</summary>
    public string? Timer { get; init; }

    /// <summary>Why a message cannot be delivered, or why no worker takes a claim.</summary>
    public string? Obstacle { get; init; }

    public override string ToString() =>
        Kind switch
        {
            WorkKind.Claim => $"agent '{Name}' in step '{StepId}' of run {RunId}",
            WorkKind.Message => $"message {Name}{(RunId is null ? "" : $" of {RunId}")}",
            WorkKind.Schedule => $"schedule '{Name}'",
            _ => $"the delay of lock '{Name}'",
        };

    /// <summary>Reads all of it in one statement, because a commit turns one kind of work into another.</summary>
    public static Task<IReadOnlyList<PendingWork>> ReadAsync(
        IUnitOfWorkFactory units,
        IReadOnlySet<long> claimedRows,
        CancellationToken cancellationToken
    ) =>
        units.QueryAsync(
            $"""
            SELECT {(int)WorkKind.Message:literal} AS kind, message_type AS name, due_at, group_id AS run_id, id,
                   handed_over_at IS NOT NULL OR (token IS NULL AND last_error IS NULL) AS is_active,
                   CASE WHEN message_type = 'run.timer-due.v1' THEN CAST(body AS TEXT) ->> 'stepId' END AS step_id,
                   CASE WHEN message_type = 'run.timer-due.v1' THEN CAST(body AS TEXT) ->> 'kind' END AS timer,
                   CASE WHEN attempts > 0 AND mandatory THEN last_error END AS obstacle
            FROM outbox
            UNION ALL
            SELECT {(int)WorkKind.Claim:literal}, agent_type, expires_at, run_id, 0, owner IS NOT NULL, step_id, NULL,
                   'Register the version ' || COALESCE(needs_contract, needs_definition) || '.'
            FROM ({OpenClaims.Query})
            UNION ALL
            SELECT {(int)WorkKind.Schedule:literal}, name, next_at, NULL, 0, FALSE, NULL, NULL, NULL
            FROM schedule WHERE next_at IS NOT NULL AND error IS NULL
            UNION ALL
            SELECT {(int)WorkKind.LockDelay:literal}, name, closed_until, NULL, 0, FALSE, NULL, NULL, NULL
            FROM lock_request WHERE granted_at IS NOT NULL AND closed_until IS NOT NULL
            """,
            row => new PendingWork((WorkKind)row.Int("kind"), row.Text("name"), row.Time("due_at"))
            {
                RunId = row.IdOrNull("run_id"),
                StepId = row.TextOrNull("step_id"),
                IsActive = row.Bool("is_active") || claimedRows.Contains(row.Long("id")),
                Timer = row.TextOrNull("timer"),
                Obstacle = row.TextOrNull("obstacle"),
            },
            cancellationToken
        );
}
