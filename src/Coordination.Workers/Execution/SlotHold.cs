namespace Coordination.Workers;

/// <summary>A slot held for a delivery until its transaction has committed and the attempt takes it over.</summary>
internal sealed class SlotHold(Slots slots) : IDisposable
{
    private int state;

    /// <summary>Passes the slot to the attempt that starts; false when the delivery has ended.</summary>
    public bool TryPassOn() => Interlocked.CompareExchange(ref state, 1, 0) == 0;

    /// <summary>Releases the slot unless it was passed on.</summary>
    public void Dispose()
    {
        if (Interlocked.CompareExchange(ref state, 2, 0) == 0)
        {
            slots.Release();
        }
    }
}
