using System.Data.Common;
using Microsoft.Data.Sqlite;

namespace Coordination.Store.Sqlite;

/// <summary>The application's transaction on the store's file. It holds the file's write lock, so nothing here may wait for the store's own writer.</summary>
internal sealed class SqliteCallerTransaction(SqliteConnection connection) : ICallerTransaction
{
    private static readonly Statement Save = new("SAVEPOINT coordination");
    private static readonly Statement Release = new("RELEASE coordination");
    private static readonly Statement Undo = new("ROLLBACK TO coordination");

    // In autocommit mode a savepoint would begin a transaction, and its release would commit it.
    private bool IsOpen => connection.Handle is { } handle && SQLitePCL.raw.sqlite3_get_autocommit(handle) == 0;

    public Task<IReadOnlyList<T>> QueryAsync<T>(Statement statement, Func<DbDataReader, T> read, CancellationToken cancellationToken)
    {
        Check(cancellationToken);
        using var command = Command(statement);
        using var reader = command.ExecuteReader();
        var rows = new List<T>();
        while (reader.Read())
        {
            rows.Add(read(reader));
        }

        return Task.FromResult<IReadOnlyList<T>>(rows);
    }

    public Task WriteAsync(IEnumerable<Statement> statements, List<OutgoingMessage> messages, CancellationToken cancellationToken)
    {
        Check(cancellationToken);
        Run(Save);
        try
        {
            foreach (var statement in statements.Concat(messages.Select(message => SqliteOutbox.Insert(message, grace: TimeSpan.Zero))))
            {
                Run(statement);
            }
        }
        catch when (IsOpen)
        {
            Run(Undo);
            Run(Release);
            throw;
        }

        Run(Release);
        return Task.CompletedTask;
    }

    public Task SaveAsync()
    {
        Check(CancellationToken.None);
        Run(Save);
        return Task.CompletedTask;
    }

    public Task ReleaseAsync()
    {
        Run(Release);
        return Task.CompletedTask;
    }

    public Task UndoAsync()
    {
        if (IsOpen)
        {
            Run(Undo);
            Run(Release);
        }

        return Task.CompletedTask;
    }

    private void Check(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (!IsOpen)
        {
            throw TransactionRefusal.NotOpen();
        }
    }

    private void Run(Statement statement)
    {
        using var command = Command(statement);
        command.ExecuteNonQuery();
    }

    private SqliteCommand Command(Statement statement)
    {
        var command = connection.CreateCommand();
        command.CommandText = statement.Text;
        statement.Bind(command);
        return command;
    }
}
