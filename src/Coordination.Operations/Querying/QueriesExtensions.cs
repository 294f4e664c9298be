using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>Runs <see cref="Sql"/> through any <see cref="IQueries"/>.</summary>
internal static class QueriesExtensions
{
    public static Task<IReadOnlyList<T>> QueryAsync<T>(
        this IQueries queries,
        Sql query,
        Func<Row, T> read,
        CancellationToken cancellationToken = default
    ) => queries.QueryAsync(query.For(queries.Dialect), queries.Dialect.ByName(read), cancellationToken);

    public static Task<RunAccount> AccountAsync(this IQueries queries, Guid runId, CancellationToken cancellationToken) =>
        RunAccount.ReadAsync(queries.Dialect, runId, (query, read) => queries.QueryAsync(query, read, cancellationToken));

    /// <summary>Returns the first row; null if there is none.</summary>
    public static async Task<T?> FindAsync<T>(
        this IQueries queries,
        Sql query,
        Func<Row, T> read,
        CancellationToken cancellationToken = default
    )
        where T : class => await queries.QueryAsync(query, read, cancellationToken) is [var row, ..] ? row : null;
}
