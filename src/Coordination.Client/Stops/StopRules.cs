namespace Coordination.Workers;

/// <summary>Applies stops to a piece of work, which is identified by its <see cref="StopPlaces"/>.</summary>
internal static class StopRules
{
    public static bool Covers(FleetStop stop, string places) => places.Contains(StopPlaces.Line(stop.Covers), StringComparison.Ordinal);

    /// <summary>Returns the stops that were in force at any moment after the given time.</summary>
    public static IEnumerable<FleetStop> Since(IEnumerable<FleetStop> stops, DateTimeOffset time) =>
        stops.Where(stop => stop.Until is not { } over || over > time);

    /// <summary>Returns the stop that pauses the work, or null if none does.</summary>
    public static FleetStop? Holding(IReadOnlyList<FleetStop> stops, string places, DateTimeOffset now)
    {
        foreach (var stop in stops)
        {
            if (stop.IsInForce(now) && Covers(stop, places))
            {
                return stop;
            }
        }

        return null;
    }

    /// <summary>Returns how long the work was paused in the interval. Overlapping stops count once.</summary>
    public static TimeSpan Stood(IReadOnlyList<FleetStop> stops, string places, DateTimeOffset from, DateTimeOffset to) =>
        stops.Count == 0 ? TimeSpan.Zero : Stood(stops.Where(stop => Covers(stop, places)), from, to);

    /// <summary>Returns the pause duration of work that all the given stops cover.</summary>
    public static TimeSpan Stood(IEnumerable<FleetStop> covering, DateTimeOffset from, DateTimeOffset to)
    {
        var (stood, reached) = (TimeSpan.Zero, from);
        foreach (var stop in Since(covering, from).OrderBy(stop => stop.SetAt))
        {
            var begin = stop.SetAt > reached ? stop.SetAt : reached;
            var end = stop.Until is { } until && until < to ? until : to;
            if (end > begin)
            {
                stood += end - begin;
                reached = end;
            }
        }

        return stood;
    }
}
