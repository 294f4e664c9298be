using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>What the live feed reads from claims on SQLite. PostgreSQL has the same queries in the feed's functions.</summary>
internal static class SqliteFeedClaims
{
    /// <summary>A condition: a later worker has taken over the attempt of the <c>feed_step</c> row <c>s</c>.</summary>
    public static Sql WasTakenOver =>
        $"""
            EXISTS (SELECT 1 FROM step_claim c
                WHERE c.run_id = s.run_id AND c.step_id = s.step_id AND c.attempt = s.attempt AND NOT c.compensating AND c.epoch > s.epoch)
            """;

    /// <summary>The step of a claim, if the claim is open at this epoch and executes the step forward.</summary>
    public static Sql Claimed(Guid claim, long epoch) =>
        $"""
            SELECT COALESCE(tree.root_run_id, c.run_id) AS root_id, c.run_id, c.step_id, c.attempt
            FROM step_claim c LEFT JOIN run_child tree ON tree.run_id = c.run_id
            WHERE c.id = {claim} AND c.epoch = {epoch} AND c.state = 'open' AND NOT c.compensating
            """;
}
