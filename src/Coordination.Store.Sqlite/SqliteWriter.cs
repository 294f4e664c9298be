using Microsoft.Data.Sqlite;

namespace Coordination.Persistence;

/// <summary>
/// The one writer of the process. SQLite has one write lock for the whole file and makes waiters poll; here they queue in order of arrival and find the
/// lock free. The connection stays open and keeps its prepared commands. Units of work that wait for each other share a commit: each has its part of the transaction
/// behind a savepoint, and none is told that it is stored before the disk has it.
/// </summary>
internal sealed class SqliteWriter(SqliteStoreOptions options, TimeProvider clock) : IDisposable
{
    private const int CacheKibibytes = 16 * 1024;

    /// <summary>How long SQLite itself waits for another process. Its client asks again until <see cref="SqliteStoreOptions.LockTimeout"/> is over.</summary>
    private const int BusyMilliseconds = 100;

    /// <summary>A unit of work that is still open so long after the store's end was forgotten.</summary>
    private static readonly TimeSpan LastTurn = TimeSpan.FromSeconds(5);
    private readonly SemaphoreSlim turn = new(1, 1);
    private static readonly Statement BeginPart = new("SAVEPOINT part");
    private static readonly Statement EndPart = new("RELEASE part");
    private static readonly Statement UndoPart = new("ROLLBACK TO part");
    private readonly Burst burst = new([], clock);
    private PreparedCommands? commands;
    private bool closed;

    /// <summary>The transaction under way. Whoever has the turn may touch it.</summary>
    private SharedCommit? shared;

    /// <summary>Units of work that wait for their turn.</summary>
    private int waiting;

    /// <summary>Waits for the turn and begins a part of a transaction that holds the file's write lock.</summary>
    /// <exception cref="TimeoutException">The turn did not come within <see cref="SqliteStoreOptions.LockTimeout"/>.</exception>
    public async Task<SqliteTransaction> BeginAsync(CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref waiting);
        try
        {
            if (!await turn.WaitAsync(options.LockTimeout, cancellationToken).ConfigureAwait(false))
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
            turn.Release();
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
            turn.Release();
            lost?.Tell(burst);
            throw;
        }
    }

    /// <summary>Ends the turn. Completes when the part is on the disk, with those of whoever waited meanwhile.</summary>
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

        turn.Release();
        if (over is not null)
        {
            over.Tell(burst);
        }
        else if (isFirst)
        {
            _ = Detached.Invoke(() => CommitLaterAsync(all));
        }

        return mine;
    }

    /// <summary>
    /// Ends the turn and takes the part back. What it has seen of others in the same transaction, a row that was there first for example, is stored when this returns: whoever
    /// acts on it would find nothing otherwise.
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

        turn.Release();
        over?.Tell(burst);
        if (seen is not null)
        {
            await seen.Ended.ConfigureAwait(false);
        }
    }

    /// <summary>Those who wait by now go before, into the same commit.</summary>
    private async Task CommitLaterAsync(SharedCommit all)
    {
        var last = turn.WaitAsync();
        if (await Task.WhenAny(last, all.Ended).ConfigureAwait(false) != last)
        {
            await last.ConfigureAwait(false);
            turn.Release();
            return;
        }

        var over = Commit(all);
        turn.Release();
        over?.Tell(burst);
    }

    /// <summary>Whom to tell, without the turn; null when it was over before.</summary>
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

    /// <summary>Whoever had a part in the transaction is to hear that it is lost; the next one begins with a new connection.</summary>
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

    /// <summary>Whoever is writing may finish: a connection is for one thread at a time. Whoever still waits for a turn is refused.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref closed, true))
        {
            return;
        }

        var hasTurn = turn.Wait(LastTurn);
        var over = hasTurn && shared is { } all ? Commit(all) : null;
        Discard();
        if (hasTurn)
        {
            turn.Release();
        }

        over?.Tell(burst);
    }

    private SqliteConnection Open()
    {
        if (Path.GetDirectoryName(Path.GetFullPath(options.Path!)) is { } folder)
        {
            Directory.CreateDirectory(folder);
        }

        var opened = new SqliteConnection(options.ConnectionString);
        opened.Open();
        SqliteChain.AddTo(opened);
        using var pragma = opened.CreateCommand();
        // FULL: an acknowledged commit survives a power cut; WAL alone would not promise that.
        // MEMORY: what a savepoint may have to put back is of no use after a crash, and would go to a file page by page.
        pragma.CommandText =
            $"PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA busy_timeout = {BusyMilliseconds}; "
            + $"PRAGMA temp_store = MEMORY; PRAGMA cache_size = -{CacheKibibytes};";
        pragma.ExecuteNonQuery();
        return opened;
    }

    private void Discard()
    {
        commands?.Dispose();
        commands = null;
    }
}
