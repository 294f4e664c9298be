using System.Data.Common;

namespace Coordination.Store;

/// <summary>A store that can write in a transaction of the application.</summary>
internal interface IJoinsTransactions
{
    /// <summary>Joins the transaction that is open on the application's connection.</summary>
    /// <exception cref="InvalidOperationException">The connection is closed, or belongs to another provider or database.</exception>
    Task<ICallerTransaction> JoinAsync(DbConnection connection, CancellationToken cancellationToken);
}

/// <summary>
/// A transaction that the application owns. Each call uses a savepoint, so a failed call leaves the transaction unchanged. Each call throws
/// <see cref="InvalidOperationException"/> if the transaction has ended.
/// </summary>
internal interface ICallerTransaction
{
    Task<IReadOnlyList<T>> QueryAsync<T>(Statement statement, Func<DbDataReader, T> read, CancellationToken cancellationToken);

    /// <summary>Runs the statements and stores the messages. The relay is not notified of the commit, so they are due for the sweep immediately.</summary>
    /// <param name="statements">The writes that must commit together with the messages.</param>
    /// <param name="messages">One or more. None may be ordered: the sweep relies on ordered messages being committed in id order.</param>
    /// <param name="cancellationToken">Is checked before anything is written.</param>
    Task WriteAsync(IEnumerable<Statement> statements, List<OutgoingMessage> messages, CancellationToken cancellationToken);

    /// <summary>Creates a savepoint around several calls. Either <see cref="ReleaseAsync"/> or <see cref="UndoAsync"/> must follow.</summary>
    Task SaveAsync();

    Task ReleaseAsync();

    /// <summary>Rolls back to the savepoint and releases it, unless the transaction has ended.</summary>
    Task UndoAsync();
}

/// <summary>Creates the errors with which every store rejects an application's transaction.</summary>
internal static class TransactionRefusal
{
    public static InvalidOperationException NotOpen(Exception? cause = null) =>
        new(
            "Nothing was submitted: no transaction is open. It was committed, rolled back or never begun, or its connection is closed or not enlisted in the TransactionScope.",
            cause
        );

    public static NotSupportedException OtherStore() => new("This store cannot write in a transaction of the application.");

    public static InvalidOperationException OtherProvider(DbConnection connection, string expected) =>
        new($"Nothing was submitted: the transaction belongs to a {connection.GetType().Name}, and the store needs one of {expected}.");

    public static InvalidOperationException OtherDatabase(string theirs, string ours) =>
        new($"Nothing was submitted: the transaction belongs to another database ({theirs}) than the store's ({ours}).");
}
