using System.Data.Common;

namespace Coordination.Persistence;

/// <summary>A store that can write in a transaction of the application.</summary>
internal interface IJoinsTransactions
{
    /// <summary>The transaction that is open on the application's connection.</summary>
    /// <exception cref="InvalidOperationException">The connection is closed, or belongs to another provider or database.</exception>
    Task<ICallerTransaction> JoinAsync(DbConnection connection, CancellationToken cancellationToken);
}

/// <summary>
/// A transaction that the application began and will end. Each call runs behind a savepoint: one that fails leaves the transaction as it was. Each throws
/// <see cref="InvalidOperationException"/> when the transaction has ended.
/// </summary>
internal interface ICallerTransaction
{
    Task<IReadOnlyList<T>> QueryAsync<T>(Statement statement, Func<DbDataReader, T> read, CancellationToken cancellationToken);

    /// <summary>Runs the statements and stores the message. No relay hears of the commit, so the message is due for the outbox sweep at once.</summary>
    /// <param name="statements">What has to be there with the message.</param>
    /// <param name="message">Not an ordered one: the sweep relies on those being committed in the order of their ids.</param>
    /// <param name="cancellationToken">Is checked before anything is written.</param>
    Task WriteAsync(IEnumerable<Statement> statements, OutgoingMessage message, CancellationToken cancellationToken);
}

/// <summary>Why a transaction of the application is refused, in the same words for every store.</summary>
internal static class TransactionRefusal
{
    public static InvalidOperationException NotOpen(Exception? cause = null) =>
        new(
            "Nothing was submitted: no transaction is open. It was committed, rolled back or never begun, or its connection is closed or not enlisted in the TransactionScope.",
            cause
        );

    public static InvalidOperationException OtherProvider(DbConnection connection, string expected) =>
        new($"Nothing was submitted: the transaction belongs to a {connection.GetType().Name}, and the store needs one of {expected}.");

    public static InvalidOperationException OtherDatabase(string theirs, string ours) =>
        new($"Nothing was submitted: the transaction belongs to another database ({theirs}) than the store's ({ours}).");
}
