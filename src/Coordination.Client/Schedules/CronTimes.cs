using Cronos;

namespace Coordination.Client;

/// <summary>The occurrences of a cron expression in a time zone.</summary>
internal sealed class CronTimes
{
    private const int MaxLength = 200;
    private const int DayOfMonth = 2;
    private const int DayOfWeek = 4;

    /// <summary>An occurrence matches any of them.</summary>
    private readonly CronExpression[] expressions;
    private readonly ZoneRules zone;

    /// <summary>Whether the times occur twice when the clocks repeat them. A fixed time occurs once.</summary>
    private readonly bool isInterval;

    private CronTimes(string cron, CronExpression[] expressions, ZoneRules zone) =>
        (Cron, this.expressions, this.zone, isInterval) = (cron, expressions, zone, IsInterval(cron));

    /// <summary>The expression with single spaces between its fields.</summary>
    public string Cron { get; }

    /// <summary>The zone's name as the time zone database spells it.</summary>
    public string Zone => zone.Id;

    /// <summary>Whether both day fields are restricted, so that a day matches if either does.</summary>
    public bool MatchesEitherDay => expressions.Length > 1;

    /// <exception cref="ArgumentException">The expression or the zone is invalid; the message names the cause.</exception>
    public static CronTimes Parse(string cron, string zone)
    {
        var fields = (cron ?? "").Split([' ', '\t', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries);
        var text = string.Join(' ', fields);
        ArgumentException Invalid(string cause) =>
            new($"The cron expression '{Text.Bounded(text, 60)}' is invalid: {cause}.", nameof(cron));
        if (Fault(fields, text) is { } fault)
        {
            throw Invalid(fault);
        }

        CronExpression[] parsed;
        try
        {
            // Cronos requires both day fields to match, so Unix cron's rule takes one expression for each.
            parsed = RestrictsBothDays(fields) ? [Without(fields, DayOfWeek), Without(fields, DayOfMonth)] : [CronExpression.Parse(text)];
        }
        catch (MissingSeedException)
        {
            throw Invalid("H (a hashed value) is not supported. Write the value itself");
        }
        catch (FormatException error)
        {
            throw Invalid(
                error.Message.Replace("The given cron expression has an invalid format. ", "", StringComparison.Ordinal).TrimEnd('.')
            );
        }

        var times = new CronTimes(text, parsed, FindZone(zone, ZoneRules.Find));
        return times.After(DateTimeOffset.UnixEpoch) is null
            ? throw Invalid("it never occurs, because no month that it names has such a day")
            : times;
    }

    /// <summary>Returns null where <see cref="Parse"/> throws, for a stored schedule whose zone this machine may lack.</summary>
    public static CronTimes? TryParse(ScheduleOptions options)
    {
        try
        {
            return Parse(options.Cron, options.Zone);
        }
        catch (ArgumentException)
        {
            return null;
        }
    }

    /// <summary>Returns the first occurrence after a time, in UTC; null if there is none.</summary>
    public DateTimeOffset? After(DateTimeOffset time)
    {
        var from = time.UtcDateTime;
        DateTime? repeated = null;
        for (var match = MatchAfter(WallClock.LowestAfter(zone, from)); match is { } wall; match = MatchAfter(wall))
        {
            var (first, again) = WallClock.InstantsOf(zone, wall);
            if (first > from)
            {
                return new DateTimeOffset(repeated < first ? repeated.Value : first);
            }

            if (isInterval && again > from)
            {
                repeated ??= again;
            }
        }

        return null;
    }

    /// <summary>Returns an occurrence and all that follow it.</summary>
    public IEnumerable<DateTimeOffset> From(DateTimeOffset? first)
    {
        for (var next = first; next is { } time; next = After(time))
        {
            yield return time;
        }
    }

    public bool Includes(DateTimeOffset time) => After(time.AddSeconds(-1)) == time;

    public DateTimeOffset InZone(DateTimeOffset time) => time.ToOffset(zone.OffsetAt(time.UtcDateTime));

    /// <summary>Finds a zone that means the same on every host.</summary>
    /// <exception cref="ArgumentException">The name is no IANA name, or this machine has no time zone database.</exception>
    internal static ZoneRules FindZone(string zone, Func<string, ZoneRules?> find)
    {
        if (string.Equals(zone, "UTC", StringComparison.OrdinalIgnoreCase))
        {
            return ZoneRules.Utc;
        }

        // The database's folder also has lower-case entries that are no portable zones: localtime, posixrules, right/...
        var isName =
            zone is { Length: > 0 and <= 64 }
            && char.IsAsciiLetterUpper(zone[0])
            && zone.All(c => char.IsAsciiLetterOrDigit(c) || c is '/' or '_' or '-' or '+');
        if (isName && find(zone) is { } found)
        {
            return found;
        }

        throw new ArgumentException(
            isName && find("America/New_York") is null
                ? $"The time zone '{zone}' cannot be resolved, because this machine has no IANA time zone database. "
                    + (
                        OperatingSystem.IsWindows()
                            ? "On Windows, .NET finds IANA names with ICU, which this program runs without. Turn its InvariantGlobalization and UseNls off, or use UTC."
                            : "Install the package tzdata (on Windows, turn InvariantGlobalization off), or use UTC."
                    )
                : $"The time zone '{Text.Bounded(zone ?? "", 64)}' is unknown. Use an IANA name in its exact spelling, such as Europe/Berlin, America/New_York or UTC.",
            nameof(zone)
        );
    }

    /// <summary>Returns the next wall clock time that matches. Cronos gets no zone, because in some zones it returns a time that is not later.</summary>
    private DateTime? MatchAfter(DateTime wall) => expressions.Min(expression => expression.GetNextOccurrence(wall));

    private static bool IsInterval(string cron) =>
        cron.ToLowerInvariant() is "@every_minute" or "@hourly"
        || cron.Split(' ').Take(DayOfMonth).Any(part => part.Any(c => c is '*' or '?' or '-' or '/'));

    private static string? Fault(string[] fields, string text) =>
        text.Length > MaxLength ? $"it has more than {MaxLength} characters"
        : !text.All(c => c is >= ' ' and <= '~') ? "it has a character that is not printable ASCII"
        : fields is [['@', ..] macro]
            ? macro.ToLowerInvariant()
                    is "@every_minute"
                        or "@hourly"
                        or "@daily"
                        or "@midnight"
                        or "@weekly"
                        or "@monthly"
                        or "@yearly"
                        or "@annually"
                    ? null
                : "the macros are @every_minute, @hourly, @daily, @weekly, @monthly and @yearly"
        : fields.Length != 5
            ? $"it has {fields.Length} field{(fields.Length == 1 ? "" : "s")} and needs 5: minute, hour, day of month, month, day of week"
                + (fields.Length > 5 ? ". Leave out seconds, a year or a command" : "")
        : RestrictsBothDays(fields) && (fields[DayOfMonth][0] == '*' || fields[DayOfWeek][0] == '*')
            ? "cron programs disagree about */N in one day field while the other is restricted. Write a range such as 1-31/2, and a day matches if either field does"
        : null;

    private static bool RestrictsBothDays(string[] fields) =>
        fields.Length == 5 && fields[DayOfMonth] is not ("*" or "?" or "*/1") && fields[DayOfWeek] is not ("*" or "?" or "*/1");

    private static CronExpression Without(string[] fields, int field) =>
        CronExpression.Parse(string.Join(' ', fields.Select((value, index) => index == field ? "*" : value)));
}
