using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Releases the <c>OncePer</c> guards of effects that were reversed, so that they can be made again.</summary>
internal static class OncePerGuards
{
    /// <summary>Releases, for a rerun, the guards of the effects that the accounts of its source and of that run's other reruns no longer list.</summary>
    public static async Task ReleaseReversedAsync(IUnitOfWork work, Guid sourceId, CancellationToken cancellationToken)
    {
        Sql original = $"COALESCE((SELECT original_run_id FROM coordination.run_rerun WHERE run_id = {sourceId}), {sourceId})";
        // The guards are read first, so an effect that begins after the account was read is not taken for a reversed one.
        var guards = await work.QueryAsync(
            $"""
            WITH RECURSIVE tree (run_id, top_id) AS (
                SELECT run_id, run_id FROM coordination.run
                WHERE run_id IN (SELECT {original} UNION SELECT run_id FROM coordination.run_rerun WHERE original_run_id = {original})
                UNION SELECT c.run_id, t.top_id FROM tree t JOIN coordination.run_child c ON c.parent_run_id = t.run_id)
            SELECT t.top_id, g.tenant, g.effect_key FROM tree t JOIN coordination.effect e ON e.run_id = t.run_id AND e.class <> 'pure'
            JOIN coordination.effect_guard g ON g.tenant = e.tenant AND g.effect_key = e.effect_key
            """,
            row => (Top: row.Id("top_id"), Tenant: row.Text("tenant"), Key: row.Text("effect_key")),
            cancellationToken
        );
        foreach (var ofRun in guards.GroupBy(guard => (guard.Top, guard.Tenant), guard => guard.Key))
        {
            if (await RunAccount.ReadAsync(work, ofRun.Key.Top, cancellationToken) is { IsCutOff: false } account)
            {
                work.Execute(Release(ofRun.Key.Tenant, [.. ofRun.Except(account.All.Select(act => act.Key).OfType<string>())]));
            }
        }
    }

    public static Sql Release(string tenant, IReadOnlyList<string> effectKeys) =>
        $"DELETE FROM coordination.effect_guard WHERE tenant = {tenant} AND effect_key {effectKeys:in}";
}
