namespace Coordination.Store;

/// <summary>
/// A row that another transaction may have inserted first, in a table whose key column is <c>id</c>. The commit reports whether it inserted the
/// row before the <see cref="IUnitOfWork.OnCommitted"/> actions run, so an existing row is a result and does not fail the transaction.
/// </summary>
/// <param name="id">The row's key.</param>
/// <param name="condition">An SQL condition on the row that PostgreSQL evaluates with the insert, which saves a query after the commit.</param>
internal sealed class InsertedRow(Guid id, string? condition = null)
{
    /// <summary>The name of the first column that the insert returns, which identifies its result set within a commit.</summary>
    public const string Column = "coordination_inserted";

    public Guid Id => id;

    /// <summary>The insert time on the database's clock. Null before the commit, or if the row already existed.</summary>
    public DateTimeOffset? At { get; private set; }

    public string? Condition => condition;

    /// <summary>True if the row was inserted, and the database has evaluated the condition to true.</summary>
    public bool MeetsCondition { get; private set; }

    public void SetResult(DateTimeOffset? at, bool meetsCondition = false) => (At, MeetsCondition) = (at, meetsCondition);

    /// <summary>Returns the clause to append to the insert.</summary>
    public static string Returning(SqlDialect sql) => $" RETURNING id AS {Column}, {sql.Now}";
}
