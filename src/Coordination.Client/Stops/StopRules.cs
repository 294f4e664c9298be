namespace Coordination.Client;

/// <summary>Applies stops to a piece of work, which is identified by its <see cref="StopScopes"/>.</summary>
internal static class StopRules
{
    public static bool Covers(FleetStop stop, string scopes) => scopes.Contains(StopScopes.Line(stop.Covers), StringComparison.Ordinal);

    /// <summary>Returns the stops that were in force at any moment after the given time.</summary>
    public static IEnumerable<FleetStop> Since(IEnumerable<FleetStop> stops, DateTimeOffset time) =>
        stops.Where(stop => stop.Until is not { } over || over > time);

    /// <summary>Returns the stop that pauses the work, or null if none does.</summary>
    public static FleetStop? Holding(IReadOnlyList<FleetStop> stops, string scopes, DateTimeOffset now)
    {
        foreach (var stop in stops)
        {
            if (stop.IsInForce(now) && Covers(stop, scopes))
            {
                return stop;
            }
        }

        return null;
    }

    /// <summary>Returns how long the work was paused in the interval. Overlapping stops count once.</summary>
    public static TimeSpan PauseDuration(IReadOnlyList<FleetStop> stops, string scopes, DateTimeOffset from, DateTimeOffset to) =>
        stops.Count == 0 ? TimeSpan.Zero : PauseDuration(stops.Where(stop => Covers(stop, scopes)), from, to);

    /// <summary>Returns the pause duration of work that all the given stops cover.</summary>
    public static TimeSpan PauseDuration(IEnumerable<FleetStop> covering, DateTimeOffset from, DateTimeOffset to)
    {
        var (paused, reached) = (TimeSpan.Zero, from);
        foreach (var stop in Since(covering, from).OrderBy(stop => stop.SetAt))
        {
            var begin = stop.SetAt > reached ? stop.SetAt : reached;
            var end = stop.Until is { } until && until < to ? until : to;
            if (end > begin)
            {
                paused += end - begin;
                reached = end;
            }
        }

        return paused;
    }
}
