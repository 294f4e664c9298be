using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Erases the texts in the feeds of runs, and keeps their other events.</summary>
internal static class FeedErasure
{
    /// <summary>Returns a query that locks the runs' feeds. A reader writes the same row before it copies a run's history.</summary>
    public static Sql Lock(IReadOnlyList<Guid> ids) =>
        $"""
            INSERT INTO coordination.feed_run AS f (run_id, root_id, version, status, voting, copied, upto, due)
            SELECT r.run_id, COALESCE(c.root_run_id, r.run_id), -1, lower(r.status), FALSE, 0, 0, FALSE
            FROM coordination.run r LEFT JOIN coordination.run_child c ON c.run_id = r.run_id WHERE r.run_id {ids:in}
            ON CONFLICT (run_id) DO UPDATE SET due = f.due RETURNING 1
            """;

    public static void Erase(IUnitOfWork work, IReadOnlyList<Guid> ids)
    {
        Sql isText = $"run_id {ids:in} AND type IN ('text', 'replaced', 'dropped', 'expired')";
        // The last event of a step's text stays as a gap, so that the feed never uses a position twice.
        work.Execute(
            $"""
            DELETE FROM coordination.feed_event WHERE {isText}
              AND (run_id, seq) NOT IN (SELECT run_id, max(seq) FROM coordination.feed_event WHERE {isText} GROUP BY run_id, step_id)
            """
        );
        work.Execute($"UPDATE coordination.feed_event SET type = 'expired' WHERE {isText}");
        work.Execute(
            $"UPDATE coordination.feed_event SET text = NULL, name = CASE WHEN name IS NOT NULL THEN {Erased.Text} END WHERE run_id {ids:in}"
        );
    }
}
