namespace Coordination.Workers;

/// <summary>A slot held for a delivery until its transaction has committed and the attempt takes it over.</summary>
internal sealed class SlotHold(Slots slots) : IDisposable
{
    private int state;

    /// <summary>Whether it only counts among the <see cref="ClaimsAhead"/>, so that the attempt must still wait for its slot.</summary>
    public bool IsAhead { get; init; }

    /// <summary>
    /// Takes a free slot, or else claims ahead. Returns null if it can do neither. An agent type that sets its own prefetch count never claims ahead.
    /// </summary>
    public static SlotHold? TryTake(AgentRegistration agent) =>
        agent.Slots.TryTake() ? new SlotHold(agent.Slots)
        : agent.Options.PrefetchCount is null && agent.Slots.Ahead.TryEnter() ? new SlotHold(agent.Slots) { IsAhead = true }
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
