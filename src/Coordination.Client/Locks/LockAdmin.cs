using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>An operator's release of a lock.</summary>
internal sealed class LockAdmin(EnvelopeFactory envelopes)
{
    /// <summary>
    /// Marks the holders of a name and notifies their runs. Each run then stops the holder and releases all its locks in its own transaction, so that it never accepts
    /// a result without them.
    /// </summary>
    /// <param name="work">The unit of work, which the caller commits.</param>
    /// <param name="tenant">The lock's tenant.</param>
    /// <param name="name">The lock's name.</param>
    /// <param name="holder">The run that the operator saw holding the lock. Nothing is released if it no longer does, or is being released already.</param>
    /// <param name="by">The operator.</param>
    /// <param name="cancellationToken">Cancels.</param>
    /// <returns>The runs that held the name: the holder and those below it.</returns>
    public async Task<IReadOnlyList<Guid>> ReleaseAsync(
        IUnitOfWork work,
        string tenant,
        string name,
        Guid holder,
        string by,
        CancellationToken cancellationToken
    )
    {
        Sql held = $"tenant = {tenant} AND name = {name} AND granted_at IS NOT NULL AND closed_until IS NULL";
        var marked = await work.QueryAsync(
            $"""
            UPDATE coordination.lock_request SET released_by = {Text.Bounded(by, 200)} WHERE {held} AND released_by IS NULL
              AND (run_id = {holder} OR EXISTS (
                SELECT 1 FROM (SELECT path AS above FROM coordination.lock_request WHERE {held} AND run_id = {holder} AND path <> scope) AS h
                WHERE substr(scope, 1, length(above)) = above))
            RETURNING run_id
            """,
            row => row.Id("run_id"),
            cancellationToken
        );
        List<Guid> runs = [.. marked.Distinct()];
        runs.ForEach(run => work.Send(LockWake.Of(envelopes, run, tenant)));
        return runs;
    }
}
