using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Coordination.Workers;

internal enum ValueKind
{
    Date,
    Time,
    Id,
}

/// <summary>A date, a time or a UUID in a text.</summary>
/// <param name="Kind">Which of them.</param>
/// <param name="Text">As it is written.</param>
/// <param name="Key">The same for every spelling, except for a date such as 1/4/2027, which does not say whether its day comes first.</param>
/// <param name="Aliases">The other keys that may stand for this date.</param>
internal sealed record ChangingValue(ValueKind Kind, string Text, string Key, params string[] Aliases)
{
    public IEnumerable<string> Keys => Aliases.Prepend(Key);
}

/// <summary>
/// Finds the values that a prompt usually takes from a clock or a random generator. A type's default, such as the year 1 or the nil UUID, is none of them. The
/// digests of stored outlines depend on these patterns, so a change makes waiting steps lose their answers. Pure.
/// </summary>
internal static partial class ChangingValues
{
    /// <summary>The key of that time.</summary>
    public const string Midnight = "0:0:0";

    private const string Months = "janfebmaraprmayjunjulaugsepoctnovdec";
    private const string Weekday = @"(?:Mon|Tues?|Wed(?:nes)?|Thu(?:rs?)?|Fri|Sat(?:ur)?|Sun)(?:day)?";
    private const string Month =
        @"(?<name>Jan(?:uary)?|Feb(?:ruary)?|Mar(?:ch)?|Apr(?:il)?|May|June?|July?|Aug(?:ust)?|Sep(?:t|tember)?|Oct(?:ober)?|Nov(?:ember)?|Dec(?:ember)?)\.?";
    private const string Year = @"(?<year>(?:19|20)[0-9]{2})";
    private const string Day = @"(?<part>3[01]|[12][0-9]|0?[1-9])";
    private const string Ordinal = Day + @"(?:st|nd|rd|th|\.)?";
    private const string Date =
        $@"(?:{Weekday}\.?,? )?(?:(?<![0-9])(?:{Year}[-/.]{Day}[-/.]{Day}|{Day}[-/.]{Day}[-/.]{Year}|{Ordinal}(?: of |[ -]){Month},?[ -]{Year})"
        + $@"|{Month} {{1,2}}{Ordinal},?(?: [0-9]{{2}}:[0-9]{{2}}:[0-9]{{2}}(?: [A-Z]{{3,4}})?)? {Year})(?![0-9])(?:,? \(?{Weekday}\b\)?)?";
    private const string Time =
        @"(?<![0-9:])(?<hour>2[0-3]|[01]?[0-9]):(?<minute>[0-5][0-9])(?::(?<second>[0-5][0-9])(?:\.[0-9]{1,9})?(?:[+-][01][0-9]:[0-5][0-9])?)?(?![0-9])(?:\s?(?<half>[AP])M\b)?";
    private const string Id =
        @"(?<![0-9a-f])(?<id>[0-9a-f]{8}-[0-9a-f]{4}-[1-8][0-9a-f]{3}-[0-9a-f]{4}-[0-9a-f]{12}|[0-9a-f]{12}[47][0-9a-f]{3}[89ab][0-9a-f]{15})(?![0-9a-f])";

    /// <summary>A longer text without a space is encoded data, such as an image.</summary>
    private const int MaxWord = 4_096;

    /// <summary>No value begins further before its <see cref="Core"/>. A weekday, a month, a day, a time and a zone have at most 44 characters.</summary>
    private const int MaxLead = 48;

    /// <summary>A value that begins at the given position.</summary>
    [GeneratedRegex(
        $@"\G(?:{Id}|{Date}|{Time})",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture,
        Timeout.Infinite
    )]
    public static partial Regex Written { get; }

    /// <summary>What every value has: a year, a time, or the version of a UUID. Each begins with a digit, so a search for it is many times faster.</summary>
    [GeneratedRegex(
        @"(?<![0-9])(?:19|20)[0-9]{2}(?![0-9])|[0-9]:[0-5][0-9]|[1-8][0-9a-fA-F]{3}-[0-9a-fA-F]{4}-|[47][0-9a-fA-F]{19}",
        RegexOptions.None,
        Timeout.Infinite
    )]
    private static partial Regex Core { get; }

    /// <summary>A date without separators, and Unix time in seconds or milliseconds.</summary>
    [GeneratedRegex(
        @"(?<![0-9.])(?:20[0-9]{2}(?<month>0[1-9]|1[0-2])[0-3][0-9]|(?<seconds>[1-3][0-9]{9})(?:[0-9]{3})?)(?![0-9])",
        RegexOptions.ExplicitCapture,
        Timeout.Infinite
    )]
    private static partial Regex Numeric { get; }

    /// <summary>A number that is no suffix like that of "v2", an address, or a capitalized word or a currency's code inside a sentence.</summary>
    [GeneratedRegex(
        @"(?<![\p{L}0-9])[0-9]+|[0-9]{4,}|(?<![\w.+-])[\w.+-]+(?:@|://)[^\s""]+|(?<=[\p{L}0-9,:=] [""'(]?)\p{Lu}(?:\p{Ll}+|\p{Lu}{2})\b",
        RegexOptions.None,
        Timeout.Infinite
    )]
    private static partial Regex Particular { get; }

    /// <summary>Returns what may be an amount, an account or a name, other than dates, times and ids.</summary>
    public static IEnumerable<string> ParticularsIn(string text) => Particular.Matches(Mask(text, [])).Select(match => match.Value);

    /// <summary>Replaces each value with a placeholder, and adds it to the list. A date or a time inside a longer code, such as an invoice number, stays.</summary>
    public static string Mask(string text, List<ChangingValue> found)
    {
        var (masked, copied) = (new StringBuilder(), 0);
        foreach (var match in MatchesIn(text))
        {
            var value = ValueOf(match);
            if (value.Kind == ValueKind.Id || !IsInsideCode(text, match, value.Kind))
            {
                found.Add(value);
                masked.Append(text, copied, match.Index - copied).Append('\0').Append(value.Kind);
                copied = match.Index + match.Length;
            }
        }

        return copied == 0 ? text : masked.Append(text.AsSpan(copied)).ToString();
    }

    /// <summary>Returns what a search for <see cref="Written"/> at every position would find.</summary>
    public static IEnumerable<Match> MatchesIn(string text)
    {
        var next = IsData(text) ? text.Length : 0;
        while (Core.Match(text, next) is { Success: true, Index: var core })
        {
            for (next = Math.Max(next, core - MaxLead); next <= core; )
            {
                var match = Written.Match(text, next);
                next += match.Success ? match.Length : 1;
                if (match.Success)
                {
                    yield return match;
                }
            }
        }
    }

    /// <summary>Returns every value that a text may contain, also inside longer codes.</summary>
    public static List<ChangingValue> In(string text) => [.. MatchesIn(text).Select(ValueOf)];

    /// <summary>Returns the dates and times that the numbers in a text may stand for.</summary>
    public static IEnumerable<ChangingValue> InNumbers(string text)
    {
        foreach (var match in IsData(text) ? [] : Numeric.Matches(text).AsEnumerable())
        {
            if (match.Groups["month"].Success)
            {
                yield return DateOf(match.Value, Number(match.Value[..4]), Number(match.Value[4..6]), Number(match.Value[6..]));
                continue;
            }

            var at = DateTimeOffset.FromUnixTimeSeconds(long.Parse(match.Groups["seconds"].Value, CultureInfo.InvariantCulture));
            yield return DateOf(match.Value, at.Year, at.Month, at.Day);
            yield return TimeOf(match.Value, at.Hour, at.Minute, at.Second);
        }
    }

    private static bool IsData(string text) => text.Length > MaxWord && !text.AsSpan().ContainsAny(' ', '"', '\n');

    private static bool IsInsideCode(string text, Match match, ValueKind kind)
    {
        var (before, after) = (match.Index - 1, match.Index + match.Length);
        return (IsAlphanumeric(before) && !(kind == ValueKind.Time && text[before] == 'T'))
            || (IsJoint(before) && IsAlphanumeric(before - 1))
            || (IsJoint(after) && IsAlphanumeric(after + 1));

        bool IsAlphanumeric(int index) => index >= 0 && index < text.Length && char.IsAsciiLetterOrDigit(text[index]);

        bool IsJoint(int index) => index >= 0 && index < text.Length && text[index] is '-' or '/' or '_';
    }

    private static ChangingValue ValueOf(Match match)
    {
        var groups = match.Groups;
        if (groups["id"].Success)
        {
            return new(ValueKind.Id, match.Value, $"{Guid.Parse(match.Value)}");
        }

        if (groups["hour"].Success)
        {
            var (hour, half) = (Number(groups["hour"].Value), groups["half"].Value);
            hour = half.Length == 0 ? hour : (hour % 12) + (half is "P" or "p" ? 12 : 0);
            return TimeOf(match.Value, hour, Number(groups["minute"].Value), groups["second"].Success ? Number(groups["second"].Value) : 0);
        }

        var (year, parts) = (Number(groups["year"].Value), groups["part"].Captures);
        var first = Number(parts[0].Value);
        if (groups["name"].Success)
        {
            return DateOf(
                match.Value,
                year,
                (Months.IndexOf(groups["name"].Value[..3], StringComparison.OrdinalIgnoreCase) / 3) + 1,
                first
            );
        }

        var second = Number(parts[1].Value);
        return groups["year"].Index < parts[0].Index || second > 12 ? DateOf(match.Value, year, month: first, day: second)
            : first > 12 || match.Value.Contains($"{parts[1].Value}.{year}", StringComparison.Ordinal)
                ? DateOf(match.Value, year, month: second, day: first)
            : new(ValueKind.Date, match.Value, EitherOrder(year, first, second), $"{year}-{first}-{second}", $"{year}-{second}-{first}");
    }

    private static ChangingValue DateOf(string text, int year, int month, int day) =>
        new(ValueKind.Date, text, $"{year}-{month}-{day}", EitherOrder(year, month, day));

    private static string EitherOrder(int year, int one, int other) => $"{year}/{Math.Min(one, other)}/{Math.Max(one, other)}";

    private static ChangingValue TimeOf(string text, int hour, int minute, int second) =>
        new(ValueKind.Time, text, $"{hour}:{minute}:{second}");

    private static int Number(string digits) => int.Parse(digits, CultureInfo.InvariantCulture);
}
