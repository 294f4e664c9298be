using System.Data.Common;

namespace Coordination.Store;

/// <summary>
/// One unit of work for many messages. It reads their rows with one query, collects their writes, and commits them all or none. It has no open
/// transaction, so a handler that needs one throws <see cref="NeedsTransactionException"/>. Not thread safe.
/// </summary>
internal sealed class PostgresBatch(PostgresStore store) : IUnitOfWork
{
    private readonly List<CommitMember> members = [];
    private readonly List<(object Table, Guid Id)> held = [];

    public SqlDialect Dialect => store.Dialect;

    public bool IsDuplicate => false;

    private PendingChanges Changes => members[^1].Changes;

    /// <summary>Keeps the other units of work of this process from a row until the batch ends. Returns false if one of them, or this batch, has it.</summary>
    public bool TryHold<T>(KeyedRead<T> table, Guid id)
        where T : class
    {
        if (!store.Groups.Rows.TryEnter(table, id, this))
        {
            return false;
        }

        held.Add((table, id));
        return true;
    }

    /// <summary>Reads rows without locking them, so their writes must check the version.</summary>
    public async Task<Dictionary<Guid, T>> ReadAsync<T>(KeyedRead<T> table, Guid[] ids)
        where T : class
    {
        var query = new Statement(table.Many, ("ids", ids, ColumnKind.Uuid)) { IsFrequent = true };
        return (await store.QueryAsync(query, row => (row.GetGuid(0), table.Read(row))).ConfigureAwait(false)).ToDictionary();
    }

    /// <summary>Returns the ids of those messages that the inbox has.</summary>
    public async Task<HashSet<Guid>> HandledAsync(IReadOnlyList<InboxKey> keys) =>
        [.. await store.QueryAsync(PostgresInbox.Find(keys), row => row.GetGuid(0)).ConfigureAwait(false)];

    /// <summary>Adds a message's inbox row. The writes that follow belong to this message.</summary>
    public void Add(InboxKey key) =>
        members.Add(new CommitMember(key, new PendingChanges()) { HandedOver = key.HandedOver, Settlement = Settlement.Of(Dialect, key) });

    /// <summary>Removes the last message and its writes.</summary>
    public void RemoveLast() => members.RemoveAt(members.Count - 1);

    public void Execute(Statement statement) =>
        Changes.Execute(statement.NeedsOwnTransaction || statement.IsUnhurried ? throw new NeedsTransactionException() : statement);

    public void Send(OutgoingMessage message) => Changes.Send(message);

    public void CancelTimer(Guid token) => Changes.CancelTimer(token);

    public void MoveTimer(Guid token, TimeSpan delay) => Changes.MoveTimer(token, delay);

    public void OnCommitted(Action action) => Changes.OnCommitted(action);

    /// <summary>Throws if the database refuses any write or finds a duplicate, and also if the outcome is unknown.</summary>
    public async Task CommitAsync(CancellationToken cancellationToken = default)
    {
        if (members.Count == 0)
        {
            return;
        }

        var request = new CommitRequest(members);
        store.Groups.Commits.Add(request);
        await request.Done.ConfigureAwait(false);
        Release();
        foreach (var member in members)
        {
            store.Announce(member.Changes, member.Ids, member.Older);
        }
    }

    public ValueTask DisposeAsync()
    {
        Release();
        return ValueTask.CompletedTask;
    }

    /// <summary>Does nothing: a unit of work that waits for the row reads it again.</summary>
    public void HandOn<T>(KeyedRead<T> read, Guid id, T? row)
        where T : class { }

    public ValueTask<bool> BeginAsync(CancellationToken cancellationToken = default) => throw new NeedsTransactionException();

    public ValueTask<DbTransaction> GetTransactionAsync(CancellationToken cancellationToken = default) =>
        throw new NeedsTransactionException();

    public ValueTask<T?> LoadAsync<T>(KeyedRead<T> read, Guid id, CancellationToken cancellationToken = default)
        where T : class => throw new NeedsTransactionException();

    public ValueTask<IReadOnlyList<T>> QueryAsync<T>(
        Statement statement,
        Func<DbDataReader, T> read,
        CancellationToken cancellationToken = default
    ) => throw new NeedsTransactionException();

    private void Release()
    {
        foreach (var (table, id) in held)
        {
            store.Groups.Rows.Exit(table, id, this);
        }

        held.Clear();
    }
}

/// <summary>A message's handler reads or locks rows, which it can do only in a unit of work of its own.</summary>
internal sealed class NeedsTransactionException() : Exception("The message needs a transaction of its own.");
