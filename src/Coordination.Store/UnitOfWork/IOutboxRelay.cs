using System.ComponentModel;

namespace Coordination.Persistence;

/// <summary>Takes committed messages for immediate delivery from memory.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IOutboxRelay
{
    /// <summary>
    /// Called after each commit with the rows just stored, in order and without timers. <paramref name="olderPending"/> holds the ids of earlier ordered rows of the same
    /// group that are still undelivered. Never blocks and never throws: the sweep delivers any row that the relay does not accept, after the grace period.
    /// </summary>
    void Committed(IReadOnlyList<OutboxRow> rows, IReadOnlyList<long> olderPending);

    /// <summary>Called after each commit that stored a timer.</summary>
    void TimerStored(TimeSpan delay);
}
