namespace Coordination.Store;

/// <summary>A row to which one unit of work has exclusive access within this process. It tracks the state that the unit received, the state that
/// it writes, and the state that the next waiter receives.</summary>
internal sealed class HeldRow
{
    private readonly KeyedGate gate;
    private readonly object table;
    private readonly Guid id;
    private LeftRow? found;
    private object? next;
    private bool isWritten;

    private HeldRow(KeyedGate gate, object table, Guid id)
    {
        this.gate = gate;
        this.table = table;
        this.id = id;
    }

    /// <summary>The commit that writes the received state. It may still be pending.</summary>
    public CommitRequest? Behind => found?.Behind;

    public static async ValueTask<HeldRow> EnterAsync(KeyedGate gate, object table, Guid id, CancellationToken cancellationToken)
    {
        var row = new HeldRow(gate, table, id);
        row.found = await gate.EnterAsync(table, id, row, cancellationToken).ConfigureAwait(false);
        return row;
    }

    /// <summary>Returns a copy of the state that the previous owner left, or null if the row must be read.</summary>
    public T? Found<T>(KeyedRead<T> read)
        where T : class => found is { Row: T left } ? read.Copy!(left) : null;

    /// <summary>Records the row's state after the commit, or null if the commit deletes it.</summary>
    public void Becomes<T>(KeyedRead<T> read, Guid key, T? row)
        where T : class
    {
        if (ReferenceEquals(read, table) && key == id)
        {
            isWritten = true;
            next = row is null || read.Copy is null ? null : read.Copy(row);
        }
    }

    /// <summary>Offers the new state to the next waiter while the commit is pending.</summary>
    public void Offer(CommitRequest commit)
    {
        if (next is { } row)
        {
            gate.Offer(table, id, this, new LeftRow(row, commit));
        }
    }

    public void ExitCommitted()
    {
        if (!isWritten)
        {
            ExitUnchanged();
            return;
        }

        gate.Exit(table, id, this, next is { } row ? new LeftRow(row, null) : null);
    }

    /// <summary>Releases an unchanged row. The received state is passed on only while its commit is pending, when no other writer can have changed it.</summary>
    public void ExitUnchanged() => gate.Exit(table, id, this, Behind is { Done.IsCompleted: false } ? found : null);

    /// <summary>Releases a row whose state is unknown, so that the next owner reads it.</summary>
    public void ExitFailed() => gate.Exit(table, id, this);
}
