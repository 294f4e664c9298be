using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Reads the scopes in which stops paused steps and votes, as recorded in their claims. A parent inherits the scopes of the child runs it awaits.</summary>
internal sealed class PausedWork : IDisposable
{
    private const int Most = 50_000;

    /// <summary>Limits concurrent queries, because each caller already holds a connection and takes a second one.</summary>
    private const int AtOnce = 4;

    private readonly IUnitOfWorkFactory units;
    private readonly SemaphoreSlim slots = new(AtOnce, AtOnce);
    private readonly Cached<ILookup<Guid, string>> all;

    public PausedWork(IUnitOfWorkFactory units, TimeProvider time)
    {
        this.units = units;
        all = new(
            time,
            TimeSpan.FromSeconds(5),
            async token => (await ReadAsync(All, token)).ToLookup(row => row.RunId, row => row.Scopes)
        );
    }

    /// <summary>Returns the work's scopes from a cache that is a few seconds old. That is sufficient until its deadline is reached.</summary>
    public async ValueTask<IEnumerable<string>> CachedAsync(Guid[] claimedAs, CancellationToken cancellationToken)
    {
        var known = await all.GetAsync(cancellationToken);
        return claimedAs.SelectMany(id => known[id]);
    }

    /// <summary>Returns the work's current scopes.</summary>
    public async ValueTask<IEnumerable<string>> NowAsync(Guid[] claimedAs, CancellationToken cancellationToken)
    {
        await slots.WaitAsync(cancellationToken);
        try
        {
            return (await ReadAsync(Some(claimedAs), cancellationToken)).Select(row => row.Scopes);
        }
        finally
        {
            slots.Release();
        }
    }

    private static Sql All =>
        $"""
            WITH RECURSIVE held (run_id, places) AS (
              SELECT run_id, held_places FROM coordination.step_claim WHERE held_places IS NOT NULL
              UNION SELECT r.parent_run_id, held.places FROM held JOIN coordination.run AS r ON r.run_id = held.run_id
                AND r.parent_call IS NOT NULL)
            SELECT run_id, places FROM held LIMIT {Most:literal}
            """;

    private static Sql Some(Guid[] ids) =>
        $"""
            WITH RECURSIVE awaited (run_id) AS (
              SELECT run_id FROM coordination.step_claim WHERE run_id {ids:in}
              UNION SELECT r.run_id FROM awaited JOIN coordination.run_child AS c ON c.parent_run_id = awaited.run_id
                JOIN coordination.run AS r ON r.run_id = c.run_id AND r.parent_call IS NOT NULL)
            SELECT run_id, held_places AS places FROM coordination.step_claim WHERE held_places IS NOT NULL
              AND run_id IN (SELECT run_id FROM awaited)
            """;

    private Task<IReadOnlyList<(Guid RunId, string Scopes)>> ReadAsync(Sql query, CancellationToken cancellationToken) =>
        units.QueryAsync(query, row => (row.Id("run_id"), row.Text("places")), cancellationToken);

    public void Dispose()
    {
        all.Dispose();
        slots.Dispose();
    }
}
