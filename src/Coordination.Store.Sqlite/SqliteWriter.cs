using Microsoft.Data.Sqlite;

namespace Coordination.Store.Sqlite;

/// <summary>
/// The single writer of the process. SQLite has one write lock per file and makes waiters poll; here they queue in arrival order instead. The connection stays open and
/// retains its prepared commands. Queued units of work share a commit: each writes under its own savepoint, and none completes before the transaction is on disk.
/// </summary>
internal sealed class SqliteWriter(SqliteStoreOptions options, TimeProvider clock) : IDisposable
{
    private const int CacheKibibytes = 16 * 1024;

    /// <summary>SQLite's busy timeout for another process. The client retries until <see cref="SqliteStoreOptions.LockTimeout"/> expires.</summary>
    private const int BusyMilliseconds = 100;

    /// <summary>How long disposal waits for an open unit of work before treating it as abandoned.</summary>
    private static readonly TimeSpan LastLockWait = TimeSpan.FromSeconds(5);
    private readonly SemaphoreSlim writeLock = new(1, 1);
    private static readonly Statement BeginPart = new("SAVEPOINT part");
    private static readonly Statement EndPart = new("RELEASE part");
    private static readonly Statement UndoPart = new("ROLLBACK TO part");
    private readonly Burst burst = new([], clock);
    private PreparedCommands? commands;
    private bool closed;

    /// <summary>The current transaction. Only the holder of the writer lock may use it.</summary>
    private SharedCommit? shared;

    /// <summary>The number of units of work that wait for the writer lock.</summary>
    private int waiting;

    /// <summary>Takes the writer lock and creates a savepoint in a transaction that holds the file's write lock.</summary>
    /// <exception cref="TimeoutException">The lock was not acquired within <see cref="SqliteStoreOptions.LockTimeout"/>.</exception>
    public async Task<SqliteTransaction> BeginAsync(CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref waiting);
        try
        {
            if (!await writeLock.WaitAsync(options.LockTimeout, cancellationToken).ConfigureAwait(false))
            {
                throw new TimeoutException(
                    $"The write lock on {options.Path} could not be acquired within SqliteStoreOptions.LockTimeout ({options.LockTimeout}). "
                        + "A unit of work is held open for too long, or opens a second one before it has ended: SQLite has one writer."
                );
            }
        }
        finally
        {
            Interlocked.Decrement(ref waiting);
        }

        if (Volatile.Read(ref closed))
        {
            writeLock.Release();
            throw new ObjectDisposedException($"The store of {options.Path}");
        }

        try
        {
            commands ??= new PreparedCommands(Open());
            shared ??= new SharedCommit(commands.Connection.BeginTransaction(deferred: false));
            Command(BeginPart, shared.Transaction).ExecuteNonQuery();
            return shared.Transaction;
        }
        catch (Exception error)
        {
            var lost = Break(error);
            writeLock.Release();
            lost?.Notify(burst);
            throw;
        }
    }

    /// <summary>Releases the writer lock. Completes when the writes are on disk, together with those of the units that were waiting.</summary>
    public Task CommitAsync()
    {
        var all = shared!;
        var isFirst = !all.HasMembers;
        var mine = all.Add();
        SharedCommit? over;
        try
        {
            Command(EndPart, all.Transaction).ExecuteNonQuery();
            over = Volatile.Read(ref waiting) == 0 ? Commit(all) : null;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            over = Break(error);
        }

        writeLock.Release();
        if (over is not null)
        {
            over.Notify(burst);
        }
        else if (isFirst)
        {
            _ = Detached.Invoke(() => CommitLaterAsync(all));
        }

        return mine;
    }

    /// <summary>
    /// Rolls back this unit's writes and releases the writer lock. It returns only after the other units of the transaction are committed,
    /// because the caller may have read their writes (such as an existing row) and may act on them.
    /// </summary>
    public async ValueTask RollBackAsync()
    {
        var (seen, over) = (shared is { HasMembers: true } others ? others : null, default(SharedCommit));
        try
        {
            if (seen is not null)
            {
                Command(UndoPart, seen.Transaction).ExecuteNonQuery();
                Command(EndPart, seen.Transaction).ExecuteNonQuery();
            }
            else if (shared is { } alone)
            {
                shared = null;
                alone.Transaction.Dispose();
            }
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // The database has ended the transaction by itself, for example because the disk is full.
            over = Break(error);
        }

        writeLock.Release();
        over?.Notify(burst);
        if (seen is not null)
        {
            await seen.Ended.ConfigureAwait(false);
        }
    }

    /// <inheritdoc cref="IPurgesFiles.PurgeAsync"/>
    public async Task PurgeAsync(CancellationToken cancellationToken)
    {
        await BeginAsync(cancellationToken).ConfigureAwait(false);
        var over = Commit(shared!);
        try
        {
            using var connection = Open();
            using var command = connection.CreateCommand();
            // VACUUM copies the database, which may not fit into memory. The checkpoint waits for the readers of the old pages.
            command.CommandText = $"PRAGMA temp_store = FILE; PRAGMA busy_timeout = {(int)options.LockTimeout.TotalMilliseconds}; VACUUM;";
            command.ExecuteNonQuery();
            command.CommandText = "PRAGMA wal_checkpoint(TRUNCATE)";
            if (command.ExecuteScalar() is not 0L)
            {
                throw new TimeoutException(
                    $"The tables are erased, but an open read keeps old pages in {options.Path}. Close the other connections and repeat the erasure."
                );
            }
        }
        finally
        {
            writeLock.Release();
            over?.Notify(burst);
        }
    }

    /// <summary>Commits after the units that are already waiting have added their writes.</summary>
    private async Task CommitLaterAsync(SharedCommit all)
    {
        var last = writeLock.WaitAsync();
        if (await Task.WhenAny(last, all.Ended).ConfigureAwait(false) != last)
        {
            await last.ConfigureAwait(false);
            writeLock.Release();
            return;
        }

        var over = Commit(all);
        writeLock.Release();
        over?.Notify(burst);
    }

    /// <summary>Commits, and returns the transaction whose members to notify after releasing the lock, or null if it had already ended.</summary>
    private SharedCommit? Commit(SharedCommit all)
    {
        if (!ReferenceEquals(shared, all))
        {
            return null;
        }

        try
        {
            all.Transaction.Commit();
            shared = null;
            all.Transaction.Dispose();
            return all;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            return Break(error) ?? all;
        }
    }

    /// <summary>Discards the connection and returns the failed transaction, whose members must be notified. The next unit reconnects.</summary>
    private SharedCommit? Break(Exception error)
    {
        var lost = shared;
        shared = null;
        Discard();
        lost?.FailWith(error);
        return lost;
    }

    /// <summary>A command for the open transaction; prepared once per text. Valid until the next call.</summary>
    public SqliteCommand Command(Statement statement, SqliteTransaction transaction) => commands!.For(statement, transaction);

    /// <summary>Lets the current writer finish, because a connection is not thread safe. Units that still wait for the lock are rejected.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref closed, true))
        {
            return;
        }

        var hasLock = writeLock.Wait(LastLockWait);
        var over = hasLock && shared is { } all ? Commit(all) : null;
        Discard();
        SqliteConnections.ClosePooled(options);
        if (hasLock)
        {
            writeLock.Release();
        }

        over?.Notify(burst);
    }

    private SqliteConnection Open()
    {
        if (Path.GetDirectoryName(Path.GetFullPath(options.Path!)) is { } folder)
        {
            Directory.CreateDirectory(folder);
        }

        var opened = SqliteConnections.Open(options);
        SqliteChain.AddTo(opened);
        using var pragma = opened.CreateCommand();
        // FULL makes an acknowledged commit survive a power failure, which WAL alone does not guarantee. MEMORY keeps savepoint undo data out of
        // files: it is useless after a crash, and would be written page by page.
        pragma.CommandText =
            $"PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA busy_timeout = {BusyMilliseconds}; "
            + $"PRAGMA temp_store = MEMORY; PRAGMA cache_size = -{CacheKibibytes};";
        pragma.ExecuteNonQuery();
        options.Opened?.Invoke(opened);
        return opened;
    }

    private void Discard()
    {
        commands?.Dispose();
        commands = null;
    }
}
