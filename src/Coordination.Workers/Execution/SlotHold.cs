namespace Coordination.Workers;

/// <summary>A slot held for a delivery until its transaction has committed and the attempt takes it over.</summary>
internal sealed class SlotHold(Slots slots) : IDisposable
{
    private int state;

    /// <summary>Whether it is only a place among the <see cref="ClaimsAhead"/>, so that the attempt must still wait for its slot.</summary>
    public bool IsAhead { get; init; }

    /// <summary>Takes a free slot, or else a place ahead of one. Returns null if there is neither.</summary>
    public static SlotHold? TryTake(Slots slots) =>
        slots.TryTake() ? new SlotHold(slots)
        : slots.Ahead.TryEnter() ? new SlotHold(slots) { IsAhead = true }
        : null;

    /// <summary>Passes the slot to the attempt that starts; false when the delivery has ended.</summary>
    public bool TryPassOn() => Interlocked.CompareExchange(ref state, 1, 0) == 0;

    /// <summary>Releases the slot unless it was passed on.</summary>
    public void Dispose()
    {
        if (Interlocked.CompareExchange(ref state, 2, 0) != 0)
        {
            return;
        }

        if (IsAhead)
        {
            slots.Ahead.Leave();
        }
        else
        {
            slots.Release();
        }
    }
}
