namespace Coordination.Store;

/// <summary>Exponential backoff without jitter, which each caller adds from its own source of randomness.</summary>
internal static class Backoff
{
    /// <summary>Returns the first delay doubled the given number of times, up to the cap. It does not overflow for any count.</summary>
    public static TimeSpan After(int doublings, TimeSpan first, TimeSpan cap)
    {
        var ticks = Math.ScaleB(first.Ticks, Math.Max(0, doublings));
        return ticks < cap.Ticks ? TimeSpan.FromTicks((long)ticks) : cap;
    }

    /// <summary>The delay that follows another one, for a loop that keeps its delay instead of a count.</summary>
    public static TimeSpan Next(TimeSpan previous, TimeSpan first, TimeSpan cap) =>
        previous == TimeSpan.Zero ? first : After(1, previous, cap);
}
