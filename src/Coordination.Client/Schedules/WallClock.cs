namespace Coordination.Client;

/// <summary>
/// Maps wall clock times to instants. It asks a zone only for its offset at an instant, because the notions of standard, ambiguous and invalid time in
/// <see cref="TimeZoneInfo"/> fail for negative daylight saving and for changes of the standard offset. Wall clock times have the kind UTC. Pure.
/// </summary>
internal static class WallClock
{
    /// <summary>No offset or clock change is larger, and a zone's changes are more than twice as far apart.</summary>
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    /// <summary>Returns a lower bound of the times that the clock shows after an instant, even if it is about to be set back.</summary>
    public static DateTime LowestAfter(ZoneRules zone, DateTime instant) =>
        instant.AddTicks(Math.Min(zone.OffsetAt(instant).Ticks, zone.OffsetAt(instant + Day).Ticks));

    /// <summary>Returns when the clock first reaches or skips a time, and when it shows that time again, if it does.</summary>
    public static (DateTime First, DateTime? Again) InstantsOf(ZoneRules zone, DateTime wall)
    {
        var (before, after) = (zone.OffsetAt(wall - Day), zone.OffsetAt(wall + Day));
        if (before == after)
        {
            return (wall - before, null);
        }

        return (zone.OffsetAt(wall - before) == before, zone.OffsetAt(wall - after) == after) switch
        {
            (true, true) => (wall - before, wall - after),
            (true, false) => (wall - before, null),
            (false, true) => (wall - after, null),
            (false, false) => (ChangeBetween(zone, wall - after, wall - before), null),
        };
    }

    /// <summary>Finds the first second with the later offset by bisection.</summary>
    private static DateTime ChangeBetween(ZoneRules zone, DateTime early, DateTime late)
    {
        var offset = zone.OffsetAt(late);
        while ((long)(late - early).TotalSeconds / 2 is > 0 and var half)
        {
            var middle = early.AddSeconds(half);
            (early, late) = zone.OffsetAt(middle) == offset ? (early, middle) : (middle, late);
        }

        return late;
    }
}
