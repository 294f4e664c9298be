using System.Globalization;

namespace Coordination.Host.CommandLine;

/// <summary>Parses durations and points in time. Each method returns null if the option was not given.</summary>
internal static class Times
{
    public static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private static readonly string[] Formats =
    [
        "yyyy-MM-dd'T'HH:mmzzz",
        "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFzzz",
        "yyyy-MM-dd HH:mmzzz",
        "yyyy-MM-dd HH:mm:ss.FFFFFFFzzz",
    ];

    /// <exception cref="CommandFailure">The text is no duration.</exception>
    public static TimeSpan? Duration(string option, string? text) =>
        text is null
            ? null
            : TryDuration(text)
                ?? throw new CommandFailure(
                    ExitCode.Usage,
                    $"{option}: '{text}' is not a duration. Give a number and a unit, such as 90s, 30m, 12h or 2d."
                );

    /// <summary>Reads a time with its offset, or a duration from now. A time without an offset is refused, because it would depend on the machine's zone.</summary>
    /// <exception cref="CommandFailure">The text is neither.</exception>
    public static DateTimeOffset? Moment(string option, string? text, DateTimeOffset now)
    {
        if (text is null)
            return null;
        if (TryDuration(text) is { } delay)
            return now + delay;
        var withOffset = text is [.. var time, 'Z' or 'z'] ? $"{time}+00:00" : text;
        return DateTimeOffset.TryParseExact(withOffset, Formats, CultureInfo.InvariantCulture, DateTimeStyles.None, out var moment)
            ? moment
            : throw new CommandFailure(
                ExitCode.Usage,
                $"{option}: '{text}' is neither a time with an offset, such as 2027-03-01T09:00Z or 2027-03-01T09:00+01:00, nor a delay, such as 30m or 2d."
            );
    }

    // A bare number could mean any unit.
    public static TimeSpan? TryDuration(string text) =>
        text is [.., > '9'] && QueryValues.Milliseconds(text) is { } milliseconds ? TimeSpan.FromMilliseconds(milliseconds) : null;
}
