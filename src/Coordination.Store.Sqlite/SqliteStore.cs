using System.Data;
using System.Data.Common;
using Microsoft.Data.Sqlite;

namespace Coordination.Store.Sqlite;

/// <summary>Creates units of work on SQLite and runs single statements. Writes use the single writer, and reads run concurrently.</summary>
internal sealed class SqliteStore(
    SqliteStoreOptions options,
    SqliteWriter writer,
    SqliteReaders readers,
    CommitAnnouncer announcer,
    TimeProvider clock
) : IUnitOfWorkFactory, IJoinsTransactions, IPurgesFiles
{
    private static readonly Statement MainFile = new("SELECT file FROM pragma_database_list WHERE name = 'main'");
    private readonly Burst burst = new([], clock);

    public SqliteStoreOptions Options => options;

    public SqliteWriter Writer => writer;

    public SqliteReaders Readers => readers;

    /// <summary>Locks the rows that units of work have read for update without the writer lock.</summary>
    public KeyedGate Rows { get; } = new();

    public SqlDialect Dialect { get; } = new SqliteDialect();

    /// <summary>The RETURNING clause that reports whether an insert wrote its row.</summary>
    public string Returning { get; } = InsertedRow.Returning(new SqliteDialect());

    public IUnitOfWork Create(InboxKey? inbox = null, bool alone = false) => new SqliteUnitOfWork(this, inbox, alone);

    /// <summary>Starts the items without batching, as there is one writer. An item that blocks its thread does not delay the others.</summary>
    public void Together<T>(IReadOnlyList<T> items, Action<T> start) => burst.Run(items, start);

    public Task<IReadOnlyList<T>> QueryAsync<T>(
        Statement statement,
        Func<DbDataReader, T> read,
        CancellationToken cancellationToken = default
    )
    {
        if (cancellationToken.IsCancellationRequested)
        {
            return Task.FromCanceled<IReadOnlyList<T>>(cancellationToken);
        }

        try
        {
            return Task.FromResult<IReadOnlyList<T>>(Readers.Query(statement, read));
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            return Task.FromException<IReadOnlyList<T>>(error);
        }
    }

    public async Task<int> ExecuteAsync(Statement statement, CancellationToken cancellationToken = default)
    {
        var transaction = await writer.BeginAsync(cancellationToken).ConfigureAwait(false);
        int affected;
        try
        {
            affected = writer.Command(statement, transaction).ExecuteNonQuery();
            if (affected == 0 && statement.MustAffect is { } guard)
            {
                throw new GuardFailedException(guard);
            }
        }
        catch
        {
            await writer.RollBackAsync().ConfigureAwait(false);
            throw;
        }

        await writer.CommitAsync().ConfigureAwait(false);
        return affected;
    }

    public Task PurgeAsync(CancellationToken cancellationToken) => writer.PurgeAsync(cancellationToken);

    public Task<ICallerTransaction> JoinAsync(DbConnection connection, CancellationToken cancellationToken)
    {
        var sqlite = connection as SqliteConnection ?? throw TransactionRefusal.OtherProvider(connection, "Microsoft.Data.Sqlite");
        if (sqlite.State is not ConnectionState.Open)
        {
            throw TransactionRefusal.NotOpen();
        }

        return IsOurFile(sqlite.DataSource)
            ? Task.FromResult<ICallerTransaction>(new SqliteCallerTransaction(sqlite))
            : throw TransactionRefusal.OtherDatabase(sqlite.DataSource is { Length: > 0 } file ? file : "in memory", options.Path!);
    }

    // SQLite names the file of an open connection by its full path, with links resolved.
    private bool IsOurFile(string file) =>
        file == Path.GetFullPath(options.Path!)
        || (
            File.Exists(options.Path)
            && file.Equals(
                readers.Query(MainFile, row => row.GetString(0))[0],
                OperatingSystem.IsLinux() ? StringComparison.Ordinal : StringComparison.OrdinalIgnoreCase
            )
        );

    public void Announce(PendingChanges changes, IReadOnlyList<long> ids, IReadOnlyList<long> older) =>
        announcer.Announce(changes, ids, older);
}
