using System.Data.Common;
using Npgsql;

namespace Coordination.Store;

/// <summary>
/// The application's transaction on PostgreSQL, begun on the connection or by a transaction scope. The server itself tells whether there is one: it refuses savepoints
/// outside of transactions. No statement gets the cancellation token, since Npgsql may break the connection to cancel one.
/// </summary>
internal sealed class PostgresCallerTransaction(NpgsqlConnection connection) : ICallerTransaction
{
    private const string Save = "SAVEPOINT coordination";
    private const string Release = "RELEASE SAVEPOINT coordination";
    private const string Undo = "ROLLBACK TO SAVEPOINT coordination";

    public async Task<IReadOnlyList<T>> QueryAsync<T>(Statement statement, Func<DbDataReader, T> read, CancellationToken cancellationToken)
    {
        var rows = new List<T>();
        await BehindSavepointAsync([statement.ToBatchCommand()], row => rows.Add(read(row)), cancellationToken).ConfigureAwait(false);
        return rows;
    }

    public Task WriteAsync(IEnumerable<Statement> statements, List<OutgoingMessage> messages, CancellationToken cancellationToken) =>
        BehindSavepointAsync(
            [.. statements.Select(PostgresBinding.ToBatchCommand), PostgresOutboxInsert.Messages(messages, grace: TimeSpan.Zero)],
            _ => { },
            cancellationToken
        );

    public Task SaveAsync() => RunOrRefuseAsync(Save);

    public Task ReleaseAsync() => RunOrRefuseAsync(Release);

    private async Task RunOrRefuseAsync(string command)
    {
        try
        {
            await RunAsync([new(command)]).ConfigureAwait(false);
        }
        catch (PostgresException error) when (RefusalOf(error) is not null)
        {
            throw RefusalOf(error)!;
        }
    }

    private async Task BehindSavepointAsync(NpgsqlBatchCommand[] commands, Action<DbDataReader> read, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var isSaved = false;
        try
        {
            // Use a separate round trip, because rolling back to a savepoint that was never created would abort the transaction.
            await RunAsync([new(Save)]).ConfigureAwait(false);
            isSaved = true;
            // Use one batch: if a transaction scope has timed out in the meantime, the release fails and the writes are rolled back with it.
            await RunAsync([.. commands, new(Release)], read).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            if (isSaved)
            {
                await UndoAsync().ConfigureAwait(false);
            }

            if (RefusalOf(error) is { } refusal)
            {
                throw refusal;
            }

            throw;
        }
    }

    public async Task UndoAsync()
    {
        try
        {
            await RunAsync([new(Undo), new(Release)]).ConfigureAwait(false);
        }
        catch (Exception error) when (error is NpgsqlException or InvalidOperationException)
        {
            // The transaction or its connection is gone, and the first error says why.
        }
    }

    private async Task RunAsync(NpgsqlBatchCommand[] commands, Action<DbDataReader>? read = null)
    {
        await using var batch = new NpgsqlBatch(connection);
        foreach (var command in commands)
        {
            batch.BatchCommands.Add(command);
        }

        await using var reader = await batch.ExecuteReaderAsync(CancellationToken.None).ConfigureAwait(false);
        do
        {
            while (await reader.ReadAsync(CancellationToken.None).ConfigureAwait(false))
            {
                read?.Invoke(reader);
            }
        } while (await reader.NextResultAsync(CancellationToken.None).ConfigureAwait(false));
    }

    private static InvalidOperationException? RefusalOf(Exception error) =>
        (error as PostgresException)?.SqlState switch
        {
            PostgresErrorCodes.NoActiveSqlTransaction => TransactionRefusal.NotOpen(error),
            PostgresErrorCodes.InFailedSqlTransaction => new InvalidOperationException(
                "Nothing was submitted: an earlier statement has failed in this transaction. Roll it back first.",
                error
            ),
            PostgresErrorCodes.ReadOnlySqlTransaction => new InvalidOperationException(
                "Nothing was submitted: the transaction is read-only.",
                error
            ),
            _ => null,
        };
}
