using System.Data.Common;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Reads which runs belong to a tree. Of the teams, only one for people may do so.</summary>
internal sealed class RunTreeQueries(IUnitOfWorkFactory units)
{
    private readonly Sql children = Sql.Raw(units.Dialect.Table(units.Dialect.TeamLogin is null ? "run_child" : "own_child_run"));

    /// <summary>Returns the run and all its descendants.</summary>
    public async Task<Guid[]> WithDescendantsAsync(Guid runId, CancellationToken cancellationToken)
    {
        var tree = await units.QueryAsync(
            $"""
            SELECT run_id, parent_run_id FROM {children}
            WHERE root_run_id = COALESCE((SELECT c.root_run_id FROM {children} c WHERE c.run_id = {runId}), {runId})
            """,
            row => (Run: row.Id("run_id"), Parent: row.Id("parent_run_id")),
            cancellationToken
        );
        var byParent = tree.ToLookup(link => link.Parent, link => link.Run);
        return [.. From(runId)];

        IEnumerable<Guid> From(Guid run) => byParent[run].SelectMany(From).Prepend(run);
    }

    /// <summary>Returns the child runs in which the votes of a run's agents have their ballots. A team sees no names of child runs, and gets none.</summary>
    public async Task<IReadOnlyList<Guid>> VotesAsync(Guid runId, CancellationToken cancellationToken)
    {
        if (units.Dialect.TeamLogin is not null)
        {
            return [];
        }

        return await units.QueryAsync(
            $"""
            SELECT c.run_id FROM coordination.coord_v1_children c
            WHERE c.parent_run_id = {runId} AND c.name = {VotePlan.StepId}
              AND EXISTS (SELECT 1 FROM coordination.coord_v1_steps s WHERE s.run_id = c.run_id AND s.step_id = {VotePlan.StepId})
            """,
            row => row.Id("run_id"),
            cancellationToken
        );
    }

    /// <summary>Returns the root of each run, or nothing if this login cannot read the trees.</summary>
    public async Task<IReadOnlyDictionary<Guid, Guid>> RootsAsync(Guid[] runIds, CancellationToken cancellationToken)
    {
        var roots = runIds.ToDictionary(run => run);
        try
        {
            var links = await units.QueryAsync(
                $"SELECT run_id, root_run_id FROM {children} WHERE run_id {runIds:in}",
                row => (Run: row.Id("run_id"), Root: row.Id("root_run_id")),
                cancellationToken
            );
            foreach (var (run, root) in links)
            {
                roots[run] = root;
            }
        }
        catch (DbException error) when (units.Dialect.IsMissingTable(error) || error.SqlState == DatabaseSetup.NotAllowed)
        {
            // The schema or the login's rights are older than this client.
            roots.Clear();
        }

        return roots;
    }
}
