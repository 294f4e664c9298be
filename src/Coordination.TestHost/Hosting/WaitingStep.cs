using Coordination.Persistence;

namespace Coordination.TestHost;

/// <summary>An unfinished step, and what it waits for.</summary>
internal sealed record WaitingStep(Guid RunId, string RunName, string StepId, string Status, string WaitsFor)
{
    /// <summary>The reason of its suspension.</summary>
    public string? Reason { get; init; }

    /// <summary>When its suspension ends by itself.</summary>
    public DateTimeOffset? EndsAt { get; init; }

    public bool HasEnd => EndsAt is not null;

    /// <summary>The earliest end of a sleep, a backoff or a wait for a message that its journal has and that is not long past.</summary>
    public DateTimeOffset? NextTimeout { get; init; }

    /// <summary>When its run last got a message, or one of the run's children ended.</summary>
    public DateTimeOffset? LastArrival { get; init; }

    public bool IsHeld => QuestionId?.StartsWith(Nondeterminism.QuestionPrefix, StringComparison.Ordinal) is true;

    public string? QuestionId { get; init; }

    public DateTimeOffset? QuestionEndsAt { get; init; }

    public Guid? BallotId { get; init; }

    /// <summary>The name under which a step has called its run, which is also the name of a vote.</summary>
    public string? Call { get; init; }

    public static Task<IReadOnlyList<WaitingStep>> ReadAsync(IUnitOfWorkFactory units, CancellationToken cancellationToken) =>
        units.QueryAsync(
            $"""
            SELECT r.run_id, r.name, s.value ->> 'id' AS step_id, s.value ->> 'status' AS status, s.value ->> 'waitingOn' AS waits_for,
                   s.value -> 'wait' ->> 'reason' AS reason,
                   CAST(unixepoch(s.value -> 'wait' ->> 'until', 'subsec') * 1000000 AS INTEGER) AS until,
                   (SELECT min(at) FROM (
                        SELECT COALESCE(j.retry_at, CAST(unixepoch({JournalKind.InSql.EndOfWait}, 'subsec') * 1000000 AS INTEGER)) AS at
                        FROM effect_journal j
                        WHERE j.run_id = r.run_id AND j.step_id = s.value ->> 'id' AND s.value ->> 'status' = 'input-wait'
                          AND (j.retry_at IS NOT NULL OR {JournalKind.InSql.HasEndOfWait}))
                    WHERE at > (unixepoch() - 60) * 1000000) AS next_timeout,
                   (SELECT max(at) FROM (
                        SELECT sent_at AS at FROM run_message m WHERE m.run_id = r.run_id
                        UNION ALL SELECT ended_at FROM coord_v1_children c WHERE c.parent_run_id = r.run_id)) AS last_arrival,
                   (SELECT call FROM coord_v1_children c WHERE c.run_id = r.run_id) AS call,
                   s.value ->> 'questionId' AS question_id,
                   CAST(unixepoch(s.value ->> 'waitEndsAt', 'subsec') * 1000000 AS INTEGER) AS ends_at, s.value ->> 'ballotId' AS ballot_id
            FROM whole_run r CROSS JOIN json_each(r.steps) AS s
            WHERE s.value ->> 'waitingOn' <> 'earlier steps'
            ORDER BY r.accepted_at, s.key
            """,
            row => new WaitingStep(row.Id("run_id"), row.Text("name"), row.Text("step_id"), row.Text("status"), row.Text("waits_for"))
            {
                Reason = row.TextOrNull("reason"),
                EndsAt = row.TimeOrNull("until"),
                NextTimeout = row.TimeOrNull("next_timeout"),
                LastArrival = row.TimeOrNull("last_arrival"),
                QuestionId = row.TextOrNull("question_id"),
                QuestionEndsAt = row.TimeOrNull("ends_at"),
                BallotId = row.IdOrNull("ballot_id"),
                Call = row.TextOrNull("call"),
            },
            cancellationToken
        );

    public override string ToString() => $"Step '{StepId}' of run '{RunName}' waits for {WaitsFor}";
}
