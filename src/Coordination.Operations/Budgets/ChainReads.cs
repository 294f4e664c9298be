using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Operations;

/// <summary>A run's place in its chain: a run that no step submitted, with everything that it causes.</summary>
/// <param name="ChainId">The id of the chain's first run.</param>
/// <param name="Cost">The settled cost of the whole chain; null if it has none.</param>
/// <param name="IsSuspectedLoop">Whether the chain has raised the alert for a loop.</param>
/// <param name="Previous">The run that submitted this one; null for the first run and for a child run.</param>
/// <param name="Next">The first 10 runs that this one submitted, other than child runs.</param>
internal sealed record RunChain(Guid ChainId, Spend? Cost, bool IsSuspectedLoop, Guid? Previous, IReadOnlyList<Guid> Next);

/// <summary>Reads a run's neighbours in its chain. A chain stays within one tenant.</summary>
internal sealed class ChainReads(Reads reads)
{
    /// <exception cref="Refusal">There is no such run.</exception>
    public async Task<RunChain> OfAsync(Guid runId, CancellationToken cancellationToken)
    {
        var run = Sql.Of(JoinedRuns.Sql, runId);
        var next = await reads.QueryAsync(
            $"SELECT run_id FROM coordination.run_chain WHERE origin_run_id = {run} AND kind = 'detached' ORDER BY at, run_id LIMIT 10",
            row => row.Id("run_id"),
            cancellationToken
        );
        var chain = await reads.FindAsync(
            $"""
            SELECT p.chain_id, p.previous, s.cost_micro_usd, s.tokens, s.calls, s.unknown_calls, s.estimated_calls,
              EXISTS (SELECT 1 FROM coordination.spend_alert a WHERE a.id = 'loop ' || lower(CAST(p.chain_id AS text))) AS is_loop
            FROM (SELECT COALESCE(c.chain_id, r.run_id) AS chain_id, CASE WHEN c.kind = 'detached' THEN c.origin_run_id END AS previous
              FROM coordination.coord_v1_runs r LEFT JOIN coordination.run_chain c ON c.run_id = r.run_id WHERE r.run_id = {run}) p
            LEFT JOIN coordination.coord_v1_run_costs s ON s.run_id = p.chain_id AND s.scope = 'chain'
            """,
            row => new RunChain(row.Id("chain_id"), CostIn(row), row.Bool("is_loop"), row.IdOrNull("previous"), next),
            cancellationToken
        );
        return chain ?? throw Refusal.NotFound($"There is no run {runId}");
    }

    private static Spend? CostIn(Row row) =>
        row.LongOrNull("calls") is { } calls
            ? new Spend(row.Long("cost_micro_usd"), row.Long("tokens"), calls, row.Long("unknown_calls"), row.Long("estimated_calls"))
            : null;
}
