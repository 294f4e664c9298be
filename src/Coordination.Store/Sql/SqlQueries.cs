using System.Data.Common;

namespace Coordination.Persistence;

/// <summary>Runs <see cref="Sql"/>, and reads its result as <see cref="Row"/>s.</summary>
internal static class SqlQueries
{
    public static Task<IReadOnlyList<T>> QueryAsync<T>(
        this IUnitOfWorkFactory units,
        Sql query,
        Func<Row, T> read,
        CancellationToken cancellationToken
    ) => units.QueryAsync(query.For(units.Dialect), units.Dialect.ByName(read), cancellationToken);

    public static Task<int> ExecuteAsync(this IUnitOfWorkFactory units, Sql command, CancellationToken cancellationToken) =>
        units.ExecuteAsync(command.For(units.Dialect), cancellationToken);

    public static ValueTask<IReadOnlyList<T>> QueryAsync<T>(
        this IUnitOfWork work,
        Sql query,
        Func<Row, T> read,
        CancellationToken cancellationToken
    ) => work.QueryAsync(query.For(work.Dialect), work.Dialect.ByName(read), cancellationToken);

    public static void Execute(this IUnitOfWork work, Sql command) => work.Execute(command.For(work.Dialect));

    /// <summary>Builds the statement, for a caller that sets its options or passes it on.</summary>
    public static Statement Statement(this SqlDialect dialect, Sql text) => text.For(dialect);

    /// <summary>Builds a statement that deletes at most <paramref name="limit"/> rows, skipping those that another transaction has locked.</summary>
    public static Statement DeleteSome(this SqlDialect dialect, string table, Sql condition, long limit)
    {
        var where = condition.For(dialect);
        return new Statement(
            dialect.DeleteSome(dialect.Table(table), where.Text),
            [.. where.Parameters, ("limit", limit, ColumnKind.Int64)]
        );
    }

    /// <summary>Adapts a reader of rows to a method that takes a <see cref="Statement"/>.</summary>
    public static Func<DbDataReader, T> ByName<T>(this SqlDialect dialect, Func<Row, T> read) => reader => read(new Row(dialect, reader));
}
