using System.Data.Common;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Resolves the id of a submission that joined a run by its business scope. It reads <c>own_run</c>, which shows a team only its own runs.</summary>
internal static class JoinedRuns
{
    /// <summary>An SQL expression for the run that an id stands for. If an earlier release has also started a run under a joined id, that run counts.</summary>
    public static string Sql(SqlDialect sql, string id = "@run") =>
        $"COALESCE((SELECT o.joined_run_id FROM {sql.Table("own_run")} o WHERE o.run_id = {id} ORDER BY o.joined_run_id NULLS FIRST LIMIT 1), {id})";

    /// <summary>Returns the run that the submission joined, or else the id itself.</summary>
    public static async Task<Guid> ResolveAsync(IUnitOfWorkFactory units, Guid runId, CancellationToken cancellationToken)
    {
        try
        {
            var resolved = Persistence.Sql.Of(Sql, runId);
            return (await units.QueryAsync($"SELECT {resolved} AS run_id", row => row.Id("run_id"), cancellationToken))[0];
        }
        catch (DbException error) when (units.Dialect.IsMissingTable(error) || error.SqlState == "42501")
        {
            // The client's database has no runs tables yet, or the login has no right to read them.
            return runId;
        }
    }

    /// <summary>Resolves an optional filter.</summary>
    public static async Task<Guid?> ResolveAsync(IUnitOfWorkFactory units, Guid? runId, CancellationToken cancellationToken) =>
        runId is { } id ? await ResolveAsync(units, id, cancellationToken) : null;

    /// <summary>Returns all ids that stand for the same run as this one.</summary>
    public static async Task<IReadOnlyList<Guid>> IdsAsync(IUnitOfWorkFactory units, Guid runId, CancellationToken cancellationToken)
    {
        var run = await ResolveAsync(units, runId, cancellationToken);
        var joined = await units.QueryAsync(
            $"SELECT run_id FROM coordination.own_run WHERE joined_run_id = {run}",
            row => row.Id("run_id"),
            cancellationToken
        );
        return [run, .. joined];
    }
}
