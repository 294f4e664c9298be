using System.ComponentModel;
using System.Data.Common;

namespace Coordination.Persistence;

/// <summary>
/// One database transaction that holds the inbox row of the incoming message, state changes, outgoing messages and timers. Writes are buffered
/// and sent together with the COMMIT, and messages are delivered afterwards. Not thread safe.
/// </summary>
public interface IUnitOfWork : IAsyncDisposable
{
    SqlDialect Dialect { get; }

    /// <summary>
    /// Opens the transaction and inserts the inbox row, unless that is already done. Returns false if the message is a duplicate; the caller may
    /// then only call <see cref="CommitAsync"/>, which settles it. Safe to call repeatedly.
    /// </summary>
    ValueTask<bool> BeginAsync(CancellationToken cancellationToken = default);

    /// <summary>Runs a query inside the transaction, opening it in the same round trip when needed. Throws when the message is a duplicate.</summary>
    ValueTask<IReadOnlyList<T>> QueryAsync<T>(
        Statement statement,
        Func<DbDataReader, T> read,
        CancellationToken cancellationToken = default
    );

    /// <summary>
    /// Reads one row for update, or returns null if it does not exist. The row is locked until the transaction ends, except in a group commit,
    /// which relies on optimistic concurrency. The write must therefore check the row's version and set <see cref="Statement.MustAffect"/>.
    /// </summary>
    ValueTask<T?> LoadAsync<T>(KeyedRead<T> read, Guid id, CancellationToken cancellationToken = default)
        where T : class;

    /// <summary>
    /// Declares the state that the row from <see cref="LoadAsync"/> will have once its version-checked write (<see cref="Execute"/>) is committed. The next unit of work
    /// in this process that waits for the row can use this state instead of reading the database, and can commit after this one in the same transaction.
    /// </summary>
    /// <param name="read">The read that loaded the row.</param>
    /// <param name="id">The row's key.</param>
    /// <param name="row">The new state, which is copied, or null if the row is deleted.</param>
    void HandOn<T>(KeyedRead<T> read, Guid id, T? row)
        where T : class;

    /// <summary>Whether the message was already handled. Known after the first <see cref="BeginAsync"/>, query or commit.</summary>
    bool IsDuplicate { get; }

    /// <summary>Adds a write that runs with the commit, in the order of the calls.</summary>
    void Execute(Statement statement);

    /// <summary>Adds a message that is sent after the commit, or at its due time.</summary>
    void Send(OutgoingMessage message);

    /// <summary>Cancels a pending timer as part of the commit. Does nothing if the timer has fired or does not exist.</summary>
    void CancelTimer(Guid token);

    /// <summary>Reschedules a pending timer as part of the commit, to <paramref name="delay"/> from now on the database's clock.</summary>
    void MoveTimer(Guid token, TimeSpan delay);

    /// <summary>Returns the transaction, opening it if needed, for code that runs its own commands (a DbContext, Dapper).</summary>
    ValueTask<DbTransaction> GetTransactionAsync(CancellationToken cancellationToken = default);

    /// <summary>Registers an action that runs only after a successful commit.</summary>
    void OnCommitted(Action action);

    /// <summary>
    /// Writes all changes and commits. Throws <see cref="GuardFailedException"/> if a guarded statement affected no row. If the outcome of the
    /// COMMIT is unknown, it throws the provider's exception and sends no message from memory; redelivery and the inbox resolve that case.
    /// </summary>
    Task CommitAsync(CancellationToken cancellationToken = default);
}

/// <summary>Identifies one handling of one message: the message and the consumer that handles it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct InboxKey(Guid ConsumerId, Guid MessageId)
{
    /// <summary>The receiving endpoint, for example <c>agent-refund</c>. Embedded mode uses it to find the outbox row to delete.</summary>
    public string? Endpoint { get; init; }

    /// <summary>The id of the outbox row, if the message was delivered in process. The commit deletes that row.</summary>
    public long? HandedOver { get; init; }

    /// <summary>The reservation in the sender's transaction, if the message is handled before the sender commits.</summary>
    internal EarlyReservation? Early { get; init; }
}

/// <summary>Creates units of work.</summary>
public interface IUnitOfWorkFactory
{
    SqlDialect Dialect { get; }

    /// <summary>Creates a unit of work. With an inbox key, its changes are committed at most once per key.</summary>
    /// <param name="inbox">The inbox key of the message being handled.</param>
    /// <param name="alone">True for a separate transaction with row locks, as in a retry after a conflict. Otherwise it may join a group commit.</param>
    IUnitOfWork Create(InboxKey? inbox = null, bool alone = false);

    /// <summary>
    /// Starts tasks that arrived together, each with its own unit of work, so that their reads and commits are batched where possible.
    /// <paramref name="start"/> must return at its first await and must not throw.
    /// </summary>
    void Together<T>(IReadOnlyList<T> items, Action<T> start);

    /// <summary>Runs a read outside any unit of work (autocommit).</summary>
    Task<IReadOnlyList<T>> QueryAsync<T>(Statement statement, Func<DbDataReader, T> read, CancellationToken cancellationToken = default);

    /// <summary>Runs one write in its own transaction and returns the number of rows touched.</summary>
    Task<int> ExecuteAsync(Statement statement, CancellationToken cancellationToken = default);
}
