using System.Data.Common;

namespace Coordination.Store;

/// <summary>
/// A unit of work inside the application's transaction, for a client that queries, writes and sends. Its commit releases a savepoint. Without a commit it rolls
/// back to that savepoint, which also undoes the writes of its queries.
/// </summary>
internal sealed class CallerUnitOfWork : IUnitOfWork
{
    private readonly ICallerTransaction transaction;
    private readonly List<Statement> statements = [];
    private readonly List<OutgoingMessage> messages = [];
    private bool isCommitted;

    private CallerUnitOfWork(ICallerTransaction transaction, SqlDialect dialect) => (this.transaction, Dialect) = (transaction, dialect);

    public SqlDialect Dialect { get; }

    public bool IsDuplicate => false;

    /// <exception cref="InvalidOperationException">No transaction of the store's database is open on the connection.</exception>
    public static async Task<IUnitOfWork> JoinAsync(IUnitOfWorkFactory units, DbConnection connection, CancellationToken cancellationToken)
    {
        var store = units as IJoinsTransactions ?? throw TransactionRefusal.OtherStore();
        var joined = await store.JoinAsync(connection, cancellationToken).ConfigureAwait(false);
        await joined.SaveAsync().ConfigureAwait(false);
        return new CallerUnitOfWork(joined, units.Dialect);
    }

    public ValueTask<bool> BeginAsync(CancellationToken cancellationToken = default) => new(true);

    public ValueTask<IReadOnlyList<T>> QueryAsync<T>(
        Statement statement,
        Func<DbDataReader, T> read,
        CancellationToken cancellationToken = default
    ) => new(transaction.QueryAsync(statement, read, cancellationToken));

    public void Execute(Statement statement) => statements.Add(statement);

    public void Send(OutgoingMessage message) => messages.Add(message);

    public async Task CommitAsync(CancellationToken cancellationToken = default)
    {
        await transaction.WriteAsync(statements, messages, cancellationToken).ConfigureAwait(false);
        await transaction.ReleaseAsync().ConfigureAwait(false);
        isCommitted = true;
    }

    public ValueTask DisposeAsync() => isCommitted ? default : new(transaction.UndoAsync());

    // Only the handlers of messages need the members below.
    public ValueTask<T?> LoadAsync<T>(KeyedRead<T> read, Guid id, CancellationToken cancellationToken = default)
        where T : class => throw new NotSupportedException();

    public void HandOn<T>(KeyedRead<T> read, Guid id, T? row)
        where T : class => throw new NotSupportedException();

    public void CancelTimer(Guid token) => throw new NotSupportedException();

    public void MoveTimer(Guid token, TimeSpan delay) => throw new NotSupportedException();

    public ValueTask<DbTransaction> GetTransactionAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    public void OnCommitted(Action action) => throw new NotSupportedException();
}
