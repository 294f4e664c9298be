using NodaTime;

namespace Coordination.Host.Schedules;

/// <summary>The IANA database that ships in the command. Windows has none: .NET would need ICU there, and would then apply the rules of a similar Windows zone.</summary>
internal static class BundledZones
{
    public static ZoneRules? Find(string name) =>
        DateTimeZoneProviders.Tzdb.GetZoneOrNull(name) is { } zone ? new(zone.Id, instant => OffsetOf(zone, instant)) : null;

    /// <summary>Some offsets before 1972 have seconds, which <see cref="DateTimeOffset"/> cannot have.</summary>
    private static TimeSpan OffsetOf(DateTimeZone zone, DateTime instant) =>
        TimeSpan.FromMinutes(zone.GetUtcOffset(Instant.FromDateTimeUtc(instant)).Seconds / 60);
}
