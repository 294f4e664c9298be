namespace Coordination.Client;

/// <summary>A time zone, as far as a schedule needs it.</summary>
/// <param name="Id">Its name as the time zone database spells it.</param>
/// <param name="OffsetAt">Returns its offset at an instant in UTC.</param>
internal sealed record ZoneRules(string Id, Func<DateTime, TimeSpan> OffsetAt)
{
    public static readonly ZoneRules Utc = new("UTC", _ => TimeSpan.Zero);

    /// <summary>Finds a zone by its IANA name. On Windows, the command replaces it with a database of its own.</summary>
    public static Func<string, ZoneRules?> Find { get; set; } =
        name => TimeZoneInfo.TryFindSystemTimeZoneById(name, out var zone) && zone.HasIanaId ? new(zone.Id, zone.GetUtcOffset) : null;
}
