namespace Coordination.Store;

/// <summary>A relay that leaves every message to the sweep, for programs that only store messages.</summary>
internal sealed class NullRelay : IOutboxRelay
{
    public void Committed(IReadOnlyList<OutboxRow> rows, IReadOnlyList<long> olderPending) { }

    public void TimerStored(TimeSpan delay) { }
}
