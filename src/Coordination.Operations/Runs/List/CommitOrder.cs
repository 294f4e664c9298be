using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>Numbers the rows of <c>run_history</c> so that a reader can follow their commits: by transaction on PostgreSQL, and by row on SQLite.</summary>
internal abstract class CommitOrder
{
    public static CommitOrder Of(SqlDialect dialect) => dialect.IsSqlite ? new ByRow() : new ByTransaction();

    /// <summary>The column with a row's position.</summary>
    public abstract Sql Position { get; }

    /// <summary>Selects the position before which nothing can commit any more as <c>settled</c>, and the one after the newest commit as <c>newest</c>.</summary>
    public abstract Sql Bounds { get; }

    /// <summary>An expression for the current end of the history, in the text form of a PostgreSQL snapshot.</summary>
    public abstract Sql Snapshot { get; }

    /// <summary>A condition that excludes rows which were restored from another server, with positions that this server has not reached.</summary>
    public abstract Sql IsReached { get; }

    private sealed class ByTransaction : CommitOrder
    {
        public override Sql Position => $"tx";

        public override Sql Bounds =>
            $"SELECT pg_snapshot_xmin(s)::text::bigint AS settled, pg_snapshot_xmax(s)::text::bigint AS newest FROM pg_current_snapshot() s";

        public override Sql Snapshot => $"pg_current_snapshot()::text";

        public override Sql IsReached => $"tx < pg_snapshot_xmax(pg_current_snapshot())::text::bigint";
    }

    private sealed class ByRow : CommitOrder
    {
        private static readonly Sql Next = $"(SELECT coalesce(max(rowid), 0) + 1 AS n FROM run_history)";

        public override Sql Position => $"rowid";

        public override Sql Bounds => $"SELECT n AS settled, n AS newest FROM {Next}";

        public override Sql Snapshot => $"(SELECT n || ':' || n || ':' FROM {Next})";

        public override Sql IsReached => $"TRUE";
    }
}
