using System.Data.Common;
using Microsoft.Data.Sqlite;

namespace Coordination.Store.Sqlite;

/// <summary>
/// A unit of work that holds the writer lock from its first query until everything is written. Never keep it open during slow work. Loading a
/// row by key does not take that lock: a reader connection loads it under an in-process row lock, and the commit checks its version.
/// </summary>
internal sealed class SqliteUnitOfWork(SqliteStore store, InboxKey? inbox, bool alone) : IUnitOfWork
{
    private static readonly LeftRow WithTheWriter = new(new object(), Behind: null);
    private readonly PendingChanges changes = new();
    private SqliteTransaction? transaction;
    private UnitOfWorkPhase phase;

    /// <summary>Null until the inbox row was tried; then whether the message is new.</summary>
    private bool? isNew = inbox is null ? true : null;

    /// <summary>The row that this unit has locked within the process.</summary>
    private (object Table, Guid Id)? held;

    public SqlDialect Dialect => store.Dialect;

    public bool IsDuplicate => isNew == false;

    public async ValueTask<T?> LoadAsync<T>(KeyedRead<T> read, Guid id, CancellationToken cancellationToken = default)
        where T : class
    {
        phase.Usable();
        var query = new Statement(read.Locked, ("id", id, ColumnKind.Uuid));
        var isBeside =
            !alone
            && phase is UnitOfWorkPhase.Idle
            && held is null
            && await EnterRowAsync(read, id, cancellationToken).ConfigureAwait(false);
        var rows = isBeside
            ? store.Readers.Query(query, read.Read)
            : await QueryAsync(query, read.Read, cancellationToken).ConfigureAwait(false);
        return rows.Count == 0 ? null : rows[0];
    }

    public async ValueTask<bool> BeginAsync(CancellationToken cancellationToken = default)
    {
        if (isNew is { } known)
        {
            return known;
        }

        await OpenAsync(cancellationToken).ConfigureAwait(false);
        return isNew!.Value;
    }

    public async ValueTask<IReadOnlyList<T>> QueryAsync<T>(
        Statement statement,
        Func<DbDataReader, T> read,
        CancellationToken cancellationToken = default
    )
    {
        await OpenAsync(cancellationToken).ConfigureAwait(false);
        ThrowIfDuplicate();
        try
        {
            return Read(statement, read);
        }
        catch
        {
            await CloseAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Passes nothing on: the next unit reads the row, which costs no round trip on SQLite.</summary>
    public void HandOn<T>(KeyedRead<T> read, Guid id, T? row)
        where T : class => phase.Usable();

    public void Execute(Statement statement)
    {
        phase.Usable();
        changes.Execute(statement);
    }

    public void Send(OutgoingMessage message)
    {
        phase.Usable();
        changes.Send(message);
    }

    public void CancelTimer(Guid token)
    {
        phase.Usable();
        changes.CancelTimer(token);
    }

    public void MoveTimer(Guid token, TimeSpan delay)
    {
        phase.Usable();
        changes.MoveTimer(token, delay);
    }

    public void OnCommitted(Action action) => changes.OnCommitted(action);

    public async ValueTask<DbTransaction> GetTransactionAsync(CancellationToken cancellationToken = default)
    {
        await OpenAsync(cancellationToken).ConfigureAwait(false);
        ThrowIfDuplicate();
        return transaction!;
    }

    public async Task CommitAsync(CancellationToken cancellationToken = default)
    {
        phase.Usable();
        try
        {
            await StoreAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            LeaveRow();
        }
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            if (phase is UnitOfWorkPhase.Idle or UnitOfWorkPhase.Open)
            {
                await CloseAsync().ConfigureAwait(false);
            }
        }
        finally
        {
            LeaveRow();
        }
    }

    /// <summary>Locks the row. Returns false if the previous unit's write may be uncommitted, so that only the writer connection can see it.</summary>
    private async ValueTask<bool> EnterRowAsync(object table, Guid id, CancellationToken cancellationToken)
    {
        using var maxWait = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        maxWait.CancelAfter(store.Options.LockTimeout);
        try
        {
            var entering = store.Rows.EnterAsync(table, id, this, maxWait.Token);
            var waits = !entering.IsCompleted;
            var left = await entering.ConfigureAwait(false);
            held = (table, id);
            if (waits && left is null)
            {
                // Leave the previous unit's stack, so that it can report its own completion.
                await Task.Yield();
            }

            return left is null;
        }
        catch (OperationCanceledException late) when (!cancellationToken.IsCancellationRequested)
        {
            throw new TimeoutException(
                $"Row {id} could not be locked within SqliteStoreOptions.LockTimeout ({store.Options.LockTimeout}). "
                    + "A unit of work that has loaded it is held open for too long.",
                late
            );
        }
    }

    private void LeaveRow()
    {
        if (held is var (table, id))
        {
            held = null;
            store.Rows.Exit(table, id, this);
        }
    }

    private async Task StoreAsync(CancellationToken cancellationToken)
    {
        if (phase is UnitOfWorkPhase.Idle && isNew == true && !changes.Any)
        {
            phase = UnitOfWorkPhase.Done;
            store.Announce(changes, [], []);
            return;
        }

        var (ids, older) = (new List<long>(), new List<long>());
        try
        {
            // Build the statements before taking the writer lock, unless it is already held.
            List<Statement> timers = [.. changes.Timers.Select(timer => SqliteOutbox.Insert(timer, TimeSpan.Zero))];
            List<Statement> messages = [.. changes.Messages.Select(message => SqliteOutbox.Insert(message, store.Options.Grace))];
            await OpenAsync(cancellationToken).ConfigureAwait(false);
            if (Settlement.Of(Dialect, inbox) is { } settlement)
            {
                Run(settlement);
            }

            if (inbox?.HandedOver is { } row)
            {
                Run(HandOver.Delete(Dialect, row));
            }

            if (isNew == true)
            {
                Write(timers, messages, ids, older);
            }
        }
        catch
        {
            await CloseAsync().ConfigureAwait(false);
            throw;
        }

        (transaction, phase) = (null, UnitOfWorkPhase.Ended);
        if (held is var (table, id))
        {
            // The next unit for this row writes after this one and shares the commit.
            store.Rows.Offer(table, id, this, WithTheWriter);
        }

        await store.Writer.CommitAsync().ConfigureAwait(false);
        phase = UnitOfWorkPhase.Done;
        if (isNew == true)
        {
            store.Announce(changes, ids, older);
        }
    }

    private void Write(List<Statement> timers, List<Statement> messages, List<long> ids, List<long> older)
    {
        foreach (var statement in changes.Statements)
        {
            if (statement.Inserts is { } row)
            {
                var told = statement with { Text = statement.Text + store.Returning };
                row.SetResult(Read(told, reader => (DateTimeOffset?)Dialect.ReadTime(reader, 1)).FirstOrDefault());
            }
            else if (Run(statement) == 0 && statement.MustAffect is { } guard)
            {
                throw new GuardFailedException(guard);
            }
        }

        foreach (var token in changes.Cancelled.Concat(changes.Timers.Select(timer => timer.Token!.Value)))
        {
            Run(SqliteOutbox.DeleteTimer(token));
        }

        foreach (var (token, delay) in changes.Moved)
        {
            Run(SqliteOutbox.MoveTimer(token, delay));
        }

        foreach (var group in changes.OrderedGroups())
        {
            older.AddRange(Read(SqliteOutbox.Older(group), reader => reader.GetInt64(0)));
        }

        older.Sort();
        foreach (var timer in timers)
        {
            Read(timer, reader => reader.GetInt64(0));
        }

        foreach (var message in messages)
        {
            ids.AddRange(Read(message, reader => reader.GetInt64(0)));
        }
    }

    private async ValueTask OpenAsync(CancellationToken cancellationToken)
    {
        phase.Usable();
        if (phase is UnitOfWorkPhase.Open)
        {
            return;
        }

        transaction = await store.Writer.BeginAsync(cancellationToken).ConfigureAwait(false);
        phase = UnitOfWorkPhase.Open;
        try
        {
            isNew ??= Run(SqliteOutbox.InsertInbox(inbox!.Value)) > 0;
        }
        catch
        {
            await CloseAsync().ConfigureAwait(false);
            throw;
        }
    }

    private int Run(Statement statement) => store.Writer.Command(statement, transaction!).ExecuteNonQuery();

    private List<T> Read<T>(Statement statement, Func<DbDataReader, T> read)
    {
        using var reader = store.Writer.Command(statement, transaction!).ExecuteReader();
        var rows = new List<T>();
        while (reader.Read())
        {
            rows.Add(read(reader));
        }

        return rows;
    }

    /// <summary>Rolls back the unit of work.</summary>
    private async ValueTask CloseAsync()
    {
        phase = UnitOfWorkPhase.Ended;
        if (transaction is not null)
        {
            transaction = null;
            await store.Writer.RollBackAsync().ConfigureAwait(false);
        }
    }

    private void ThrowIfDuplicate()
    {
        if (isNew == false)
        {
            throw new DuplicateMessageException(inbox!.Value);
        }
    }
}
