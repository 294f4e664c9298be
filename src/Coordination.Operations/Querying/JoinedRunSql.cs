using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>Adapts <see cref="JoinedRuns.Sql"/> to <see cref="Sql"/>.</summary>
internal static class JoinedRunSql
{
    /// <summary>Returns an expression for the run that the submission joined, or else the id itself.</summary>
    public static Sql Of(SqlDialect dialect, Guid id) =>
        JoinedRuns.Sql(dialect, "@run").Split("@run").Select(Sql.Raw).Aggregate((before, after) => $"{before}{id}{after}");
}
