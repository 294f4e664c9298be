using System.Data.Common;
using Npgsql;

namespace Coordination.Store;

/// <summary>
/// A unit of work that minimizes round trips. BEGIN is buffered until the first command, the inbox insert shares a round trip with the first
/// query, and all buffered writes are sent with COMMIT in one batch (<see cref="PostgresCommit"/>). A unit that only loads rows by key, or reads
/// nothing, needs no separate transaction and joins a group commit (<see cref="PostgresGroups"/>).
/// </summary>
internal sealed class PostgresUnitOfWork(PostgresStore store, InboxKey? inbox, bool alone) : IUnitOfWork
{
    private readonly PendingChanges changes = new();
    private NpgsqlConnection? connection;
    private NpgsqlTransaction? transaction;
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(15);

    /// <summary>The longest time that a commit waits for local handlers to join. A handler may itself be waiting for a row that this commit holds.</summary>
    private static readonly TimeSpan LongestGathering = TimeSpan.FromMilliseconds(200);
    private UnitOfWorkPhase phase;
    private bool permitted;

    /// <summary>Null until the inbox row was tried; then whether the message is new.</summary>
    private bool? isNew = inbox is null ? true : null;

    /// <summary>The row to which this unit has exclusive access within the process.</summary>
    private HeldRow? held;

    /// <summary>Whether the commit was attempted.</summary>
    private bool isTried;

    public SqlDialect Dialect => store.Dialect;

    public bool IsDuplicate => isNew == false;

    public async ValueTask<T?> LoadAsync<T>(KeyedRead<T> read, Guid id, CancellationToken cancellationToken = default)
        where T : class
    {
        phase.Usable();
        if (alone || phase is not UnitOfWorkPhase.Idle || held is not null)
        {
            var rows = await QueryAsync(new Statement(read.Locked, ("id", id, ColumnKind.Uuid)), read.Read, cancellationToken)
                .ConfigureAwait(false);
            return rows.Count == 0 ? null : rows[0];
        }

        held = await HeldRow.EnterAsync(store.Groups.Rows, read, id, cancellationToken).ConfigureAwait(false);
        if (held.Found(read) is { } left)
        {
            return left;
        }

        var request = new RowRequest<T>(read, id);
        store.Groups.Reads.Add(request);
        return await request.Row.OrExplained(Dialect).ConfigureAwait(false);
    }

    public void HandOn<T>(KeyedRead<T> read, Guid id, T? row)
        where T : class
    {
        phase.Usable();
        held?.Becomes(read, id, row);
    }

    public async ValueTask<bool> BeginAsync(CancellationToken cancellationToken = default)
    {
        if (isNew is { } known)
        {
            return known;
        }

        await RunAsync<object>(null, null, cancellationToken).ConfigureAwait(false);
        return isNew!.Value;
    }

    public async ValueTask<IReadOnlyList<T>> QueryAsync<T>(
        Statement statement,
        Func<DbDataReader, T> read,
        CancellationToken cancellationToken = default
    )
    {
        ThrowIfDuplicate();
        var rows = await RunAsync(statement, read, cancellationToken).ConfigureAwait(false);
        ThrowIfDuplicate();
        return rows;
    }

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
        if (!await BeginAsync(cancellationToken).ConfigureAwait(false))
        {
            ThrowIfDuplicate();
        }

        await OpenAsync(cancellationToken).ConfigureAwait(false);
        return transaction!;
    }

    public async Task CommitAsync(CancellationToken cancellationToken = default)
    {
        phase.Usable();
        if (isNew == false)
        {
            await SettleDuplicateAsync(cancellationToken).ConfigureAwait(false);
            return;
        }

        if (phase is UnitOfWorkPhase.Idle && isNew == true && !changes.Any)
        {
            await EndAsync(UnitOfWorkPhase.Done).ConfigureAwait(false);
            store.Announce(changes, [], []);
            return;
        }

        // A message that is handled before it is sent cannot have duplicates, so it needs no inbox row.
        var member = new CommitMember(isNew is null && inbox?.Early is null ? inbox : null, changes)
        {
            HandedOver = inbox?.HandedOver,
            Settlement = Settlement.Of(Dialect, inbox),
        };
        if (phase is UnitOfWorkPhase.Idle && !alone && !changes.NeedOwnTransaction)
        {
            await CommitWithOthersAsync(member, cancellationToken).ConfigureAwait(false);
        }
        else
        {
            ThrowIfEarly();
            await CommitAloneAsync(member, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task CommitWithOthersAsync(CommitMember member, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        isTried = true;
        var request = new CommitRequest(member, changes.AreUnhurried);
        try
        {
            var follows = inbox?.Early is CommitReservation reservation
                ? await JoinAsync(request, reservation).ConfigureAwait(false)
                : held?.Behind is { } before && request.TryFollow(before);
            if (!follows)
            {
                await AfterTheOneBeforeAsync().ConfigureAwait(false);
            }

            held?.Offer(request);
            store.Early?.Begin(changes.Messages, message => request.Expect() ? new CommitReservation(request, message) : null);
            inbox?.Early?.Leave();
            if (!follows)
            {
                await request.GatheredAsync(LongestGathering, store.Clock).ConfigureAwait(false);
                (request.IsUnhurried ? store.Groups.Unhurried : store.Groups.Commits).Add(request);
            }

            await request.Done.OrExplained(Dialect).ConfigureAwait(false);
        }
        catch
        {
            await EndAsync(UnitOfWorkPhase.Ended).ConfigureAwait(false);
            throw;
        }

        if (request.IsDuplicate)
        {
            isNew = false;
            await SettleDuplicateAsync(cancellationToken).ConfigureAwait(false);
            return;
        }

        await CommittedAsync(member, request.NotAnnouncedBefore()).ConfigureAwait(false);
        request.IsAnnounced = true;
    }

    /// <summary>Joins the commit of the message's sender, or throws.</summary>
    private async ValueTask<bool> JoinAsync(CommitRequest request, CommitReservation reservation)
    {
        if (held?.Behind is { } before && !reservation.IsWith(before))
        {
            await AfterTheOneBeforeAsync().ConfigureAwait(false);
        }

        return reservation.TryJoin(request) ? true : throw new GuardFailedException(PostgresGroups.NotThere);
    }

    /// <summary>Throws for a message whose sender has not committed, because its handler cannot use a separate transaction.</summary>
    private void ThrowIfEarly()
    {
        if (inbox?.Early is not null)
        {
            throw new GuardFailedException(PostgresGroups.NotThere);
        }
    }

    /// <summary>Waits until the row state received from the predecessor is committed, and throws if that commit fails.</summary>
    private async ValueTask AfterTheOneBeforeAsync()
    {
        if (held?.Behind is not { } before)
        {
            return;
        }

        try
        {
            await before.Done.ConfigureAwait(false);
        }
        catch (Exception error)
        {
            throw new GuardFailedException(PostgresGroups.NotThere, error);
        }

        if (before.IsDuplicate)
        {
            throw new GuardFailedException(PostgresGroups.NotThere);
        }
    }

    private async Task CommitAloneAsync(CommitMember member, CancellationToken cancellationToken)
    {
        PostgresCommit? commit = null;
        isTried = true;
        try
        {
            await RoundTripAsync(SendAsync, commits: true, cancellationToken).ConfigureAwait(false);
        }
        catch (PostgresException error) when (commit?.IsDuplicate(error) == true)
        {
            isNew = false;
            await SettleDuplicateAsync(cancellationToken).ConfigureAwait(false);
            return;
        }
        catch (PostgresException error) when (commit?.FailedGuard(error) is not null)
        {
            await RollBackAsync().ConfigureAwait(false);
            throw new GuardFailedException(commit.FailedGuard(error)!);
        }
        catch
        {
            // Even if the outcome is unknown, nothing goes to the relay: the sweep finds the rows if they were committed.
            await RollBackAsync().ConfigureAwait(false);
            throw;
        }

        await CommittedAsync(member, []).ConfigureAwait(false);

        async Task SendAsync()
        {
            await using var batch = new NpgsqlBatch(connection, transaction);
            commit = new PostgresCommit(
                batch,
                [
                    [member],
                ]
            );
            commit.Write(store.Options.Grace);
            Failpoint.Hit(Failpoints.BeforeCommit);
            await commit.RunAsync(commits: true, cancellationToken).OrExplained(Dialect).ConfigureAwait(false);
        }
    }

    private async Task CommittedAsync(CommitMember member, IReadOnlyList<long> before)
    {
        isNew = true;
        await EndAsync(UnitOfWorkPhase.Done).ConfigureAwait(false);
        store.Announce(changes, member.Ids, before.Count == 0 ? member.Older : [.. member.Older, .. before]);
    }

    public async ValueTask DisposeAsync()
    {
        if (phase is UnitOfWorkPhase.Idle or UnitOfWorkPhase.Open)
        {
            await RollBackAsync().ConfigureAwait(false);
        }
    }

    /// <summary>One round trip: BEGIN and the inbox row if they have not been sent, and the query if there is one.</summary>
    private async Task<IReadOnlyList<T>> RunAsync<T>(Statement? query, Func<DbDataReader, T>? read, CancellationToken cancellationToken)
    {
        phase.Usable();
        // A repeated round trip starts a new transaction, which needs the inbox row again.
        var insertsInbox = isNew is null;
        var rows = new List<T>();
        try
        {
            await RoundTripAsync(SendAsync, commits: false, cancellationToken).ConfigureAwait(false);
            return rows;
        }
        catch
        {
            await RollBackAsync().ConfigureAwait(false);
            throw;
        }

        async Task SendAsync()
        {
            await using var batch = new NpgsqlBatch(connection, transaction);
            if (insertsInbox)
            {
                batch.BatchCommands.Add(PostgresInbox.Insert(inbox!.Value, guarded: false));
            }

            if (query is not null)
            {
                batch.BatchCommands.Add(query.ToBatchCommand());
            }

            await using var reader = await batch
                .ExecuteReaderAsync(cancellationToken)
                .OrForgottenBy(batch.Connection!)
                .OrExplained(Dialect)
                .ConfigureAwait(false);
            if (insertsInbox)
            {
                isNew = await reader.ReadAsync(cancellationToken).ConfigureAwait(false);
                await reader.NextResultAsync(cancellationToken).ConfigureAwait(false);
            }

            rows.Clear();
            while (read is not null && await reader.ReadAsync(cancellationToken).ConfigureAwait(false))
            {
                rows.Add(read(reader));
            }

            while (await reader.NextResultAsync(cancellationToken).ConfigureAwait(false)) { }
        }
    }

    /// <summary>Makes a round trip in the transaction. The first is repeated once on a new connection if <see cref="PostgresPool.MayRepeat"/> allows it.</summary>
    private async Task RoundTripAsync(Func<Task> send, bool commits, CancellationToken cancellationToken)
    {
        var isFirst = phase is UnitOfWorkPhase.Idle;
        await OpenAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            await send().ConfigureAwait(false);
        }
        catch (PostgresException error) when (isFirst && PostgresPool.MayRepeat(error, isUncommitted: !commits))
        {
            await CloseAsync().ConfigureAwait(false);
            await ConnectAsync(cancellationToken).ConfigureAwait(false);
            await send().ConfigureAwait(false);
        }
        catch (PostgresException error)
        {
            store.Connections.Notice(error);
            throw;
        }
    }

    private async ValueTask OpenAsync(CancellationToken cancellationToken)
    {
        phase.Usable();
        if (phase is UnitOfWorkPhase.Open)
        {
            return;
        }

        ThrowIfEarly();
        await AfterTheOneBeforeAsync().ConfigureAwait(false);
        if (!await store.OwnTransactions.WaitAsync(LongestWait, cancellationToken).ConfigureAwait(false))
        {
            throw new TimeoutException($"No connection was free for a separate transaction within {LongestWait.TotalSeconds:F0} s.");
        }

        permitted = true;
        await ConnectAsync(cancellationToken).ConfigureAwait(false);
        phase = UnitOfWorkPhase.Open;
    }

    private async ValueTask ConnectAsync(CancellationToken cancellationToken)
    {
        connection = await store.Connections.OpenAsync(cancellationToken).ConfigureAwait(false);
        transaction = await connection.BeginTransactionAsync(cancellationToken).ConfigureAwait(false);
    }

    private async ValueTask CloseAsync()
    {
        var (ended, used) = (transaction, connection);
        (transaction, connection) = (null, null);
        if (ended is not null)
        {
            await ended.DisposeAsync().ConfigureAwait(false);
        }

        if (used is not null)
        {
            await used.DisposeAsync().ConfigureAwait(false);
        }
    }

    private async Task SettleDuplicateAsync(CancellationToken cancellationToken)
    {
        await RollBackAsync().ConfigureAwait(false);
        if (Settlement.Of(Dialect, inbox) is { } settlement)
        {
            await store.ExecuteAsync(settlement, cancellationToken).ConfigureAwait(false);
        }

        if (inbox?.HandedOver is { } row)
        {
            await store.ExecuteAsync(HandOver.Delete(Dialect, row), cancellationToken).ConfigureAwait(false);
        }

        phase = UnitOfWorkPhase.Done;
    }

    private async Task RollBackAsync()
    {
        try
        {
            if (transaction is not null && connection is { State: System.Data.ConnectionState.Open })
            {
                await transaction.RollbackAsync(CancellationToken.None).ConfigureAwait(false);
            }
        }
        catch (Exception error) when (error is NpgsqlException or InvalidOperationException or IOException)
        {
            // The connection is lost, or the transaction ended with the error; the pool discards what is broken and resets the rest.
        }

        await EndAsync(UnitOfWorkPhase.Ended).ConfigureAwait(false);
    }

    private async Task EndAsync(UnitOfWorkPhase end)
    {
        phase = end;
        try
        {
            await CloseAsync().ConfigureAwait(false);
        }
        finally
        {
            if (permitted)
            {
                permitted = false;
                store.OwnTransactions.Release();
            }

            Exit(end);
        }
    }

    private void Exit(UnitOfWorkPhase end)
    {
        var row = held;
        held = null;
        if (end is UnitOfWorkPhase.Done && isNew == true)
        {
            row?.ExitCommitted();
        }
        else if (isTried)
        {
            row?.ExitFailed();
        }
        else
        {
            row?.ExitUnchanged();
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
