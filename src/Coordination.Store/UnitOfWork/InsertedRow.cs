namespace Coordination.Store;

/// <summary>
/// A row that another transaction may have inserted first, in a table whose key column is <c>id</c>. The commit reports whether it inserted the
/// row before the <see cref="IUnitOfWork.OnCommitted"/> actions run, so an existing row is a result and does not fail the transaction.
/// </summary>
internal sealed class InsertedRow(Guid id)
{
    /// <summary>The name of the first column that the insert returns, which identifies its result set within a commit.</summary>
    public const string Column = "coordination_inserted";

    public Guid Id => id;

    /// <summary>The insert time on the database's clock. Null before the commit, or if the row already existed.</summary>
    public DateTimeOffset? At { get; private set; }

    public void Tell(DateTimeOffset? at) => At = at;

    /// <summary>Returns the clause to append to the insert.</summary>
    public static string Returning(SqlDialect sql) => $" RETURNING id AS {Column}, {sql.Now}";
}
