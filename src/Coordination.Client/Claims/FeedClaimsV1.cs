namespace Coordination.Client;

/// <summary>What the live feed asks about claims. Like the feed's own statements, these are part of a released migration and are never edited.</summary>
internal static class FeedClaimsV1
{
    /// <summary>A query for the step of claim <c>@claim</c>, if it is open at <c>@epoch</c> and executes the step forward.</summary>
    /// <param name="schema">The prefix of table names.</param>
    /// <param name="isOwn">A further condition on the claim <c>c</c>.</param>
    public static string Open(string schema, string isOwn) =>
        $"""
            SELECT COALESCE(tree.root_run_id, c.run_id), c.run_id, c.step_id, c.attempt
            FROM {schema}step_claim c LEFT JOIN {schema}run_child tree ON tree.run_id = c.run_id
            WHERE c.id = @claim AND c.epoch = @epoch AND c.state = 'open' AND NOT c.compensating AND {isOwn}
            """;

    /// <summary>A condition: a later worker took over the attempt of the <c>feed_step</c> row <c>s</c>.</summary>
    public static string WasTakenOver(string schema) =>
        $"EXISTS (SELECT 1 FROM {schema}step_claim c WHERE c.run_id = s.run_id AND c.step_id = s.step_id AND c.attempt = s.attempt AND NOT c.compensating AND c.epoch > s.epoch)";
}
