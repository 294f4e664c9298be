using Coordination.Persistence;

namespace Coordination.TestHost;

/// <summary>An unfinished step, and what it waits for.</summary>
internal sealed record WaitingStep(Guid RunId, string RunName, string StepId, string Status, string WaitsFor)
{
    /// <summary>The reason of its suspension.</summary>
    public string? Reason { get; init; }

    /// <summary>Whether its suspension ends by itself.</summary>
    public bool HasEnd { get; init; }

    public string? QuestionId { get; init; }

    public DateTimeOffset? QuestionEndsAt { get; init; }

    public Guid? BallotId { get; init; }

    public static Task<IReadOnlyList<WaitingStep>> ReadAsync(IUnitOfWorkFactory units, CancellationToken cancellationToken) =>
        units.QueryAsync(
            new Statement(
                """
                SELECT r.run_id, r.name, s.value ->> 'id' AS step_id, s.value ->> 'status' AS status, s.value ->> 'waitingOn' AS waits_for,
                       s.value -> 'wait' ->> 'reason' AS reason, s.value -> 'wait' ->> 'until' IS NOT NULL AS has_end,
                       s.value ->> 'questionId' AS question_id,
                       CAST(unixepoch(s.value ->> 'waitEndsAt', 'subsec') * 1000000 AS INTEGER) AS ends_at, s.value ->> 'ballotId' AS ballot_id
                FROM run r CROSS JOIN json_each(r.steps) AS s
                WHERE s.value ->> 'waitingOn' <> 'earlier steps'
                ORDER BY r.accepted_at, s.key
                """
            ),
            units.Dialect.ByName(row => new WaitingStep(
                row.Id("run_id"),
                row.Text("name"),
                row.Text("step_id"),
                row.Text("status"),
                row.Text("waits_for")
            )
            {
                Reason = row.TextOrNull("reason"),
                HasEnd = row.Bool("has_end"),
                QuestionId = row.TextOrNull("question_id"),
                QuestionEndsAt = row.TimeOrNull("ends_at"),
                BallotId = row.IdOrNull("ballot_id"),
            }),
            cancellationToken
        );

    public override string ToString() => $"Step '{StepId}' of run '{RunName}' waits for {WaitsFor}";
}
