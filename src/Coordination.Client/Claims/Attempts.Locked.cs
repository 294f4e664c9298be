using Coordination.Persistence;

namespace Coordination.Client;

// The host stores the claim of a locked attempt itself. It never waits for that row, because a worker that keeps it locked in an open transaction could
// otherwise keep the attempt's locks for ever.
internal sealed partial class Attempts
{
    // A worker that left the attempt to one with the right contract has not run its agent.
    private const string Unstarted =
        "(epoch = 0 OR (epoch = 1 AND owner IS NULL AND needs_contract IS NOT NULL AND needs_definition IS NULL))";

    /// <summary>Like <see cref="WithdrawAsync"/>, but skips a row that is in use. Its worker then learns of the cancellation from the message.</summary>
    public ValueTask<bool> WithdrawLockedAsync(
        IUnitOfWork work,
        AttemptKey attempt,
        TimeSpan keep,
        bool force,
        CancellationToken cancellationToken
    ) =>
        EndAsync(
            work,
            attempt,
            keep,
            which: "TRUE",
            ends: force ? $"({Unstarted} OR owner IS NULL OR expires_at <= {sql.Now})" : Unstarted,
            force,
            cancellationToken
        );

    /// <summary>Ends an attempt if no worker has started it, and returns whether it did.</summary>
    public ValueTask<bool> WithdrawUnstartedAsync(
        IUnitOfWork work,
        AttemptKey attempt,
        TimeSpan keep,
        CancellationToken cancellationToken
    ) => EndAsync(work, attempt, keep, which: Unstarted, ends: "TRUE", force: false, cancellationToken);

    private async ValueTask<bool> EndAsync(
        IUnitOfWork work,
        AttemptKey attempt,
        TimeSpan keep,
        string which,
        string ends,
        bool force,
        CancellationToken cancellationToken
    ) =>
        await work.QueryAsync(
            new Statement(
                $"""
                UPDATE {table} SET cancel_requested = TRUE, abandoned = abandoned OR @force, state = CASE WHEN {ends} THEN 'done' ELSE state END,
                  expires_at = CASE WHEN {ends} THEN {sql.NowPlus("@keep")} WHEN owner IS NULL THEN {sql.Now} ELSE expires_at END
                WHERE id IN (SELECT id FROM {table} WHERE run_id = @run AND step_id = @step AND attempt = @attempt AND state = 'open' AND {which} {sql.ForUpdateSkipLocked})
                RETURNING {Unstarted}
                """,
                ("run", attempt.RunId, ColumnKind.Uuid),
                ("step", attempt.StepId, ColumnKind.Text),
                ("attempt", attempt.Number, ColumnKind.Int32),
                ("force", force, ColumnKind.Bool),
                ("keep", Math.Max(0, (long)keep.TotalMilliseconds), ColumnKind.Int64)
            ),
            row => row.GetBoolean(0),
            cancellationToken
        )
            is [true];
}
