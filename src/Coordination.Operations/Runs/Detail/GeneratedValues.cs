using System.Globalization;
using System.Text.RegularExpressions;

namespace Coordination.Operations;

/// <summary>Recognizes the ids and times that a run has generated, which differ between any two runs. Pure.</summary>
/// <param name="known">The run's id, its children's ids, its effect keys, and the values that its agents took from their context.</param>
/// <param name="from">The run's start.</param>
/// <param name="to">Its last activity.</param>
internal sealed partial class GeneratedValues(IEnumerable<string> known, DateTimeOffset from, DateTimeOffset to)
{
    private static readonly TimeSpan ClockSkew = TimeSpan.FromSeconds(5);
    private readonly HashSet<string> values = new(known.Select(Normal), StringComparer.Ordinal);

    /// <summary>Replaces each generated id and time in a text with a placeholder.</summary>
    public string Mask(string text) => Candidates().Replace(text, match => IsGenerated(match) ? "\uFFFC" : match.Value);

    /// <summary>Whether the number is one of the run's random numbers.</summary>
    public bool IsRandom(string number) => values.Contains(Normal(number));

    private bool IsGenerated(Match match)
    {
        if (match.Groups["time"].Success)
            return DateTimeOffset.TryParse(match.Value, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var at)
                && IsDuringRun(at.ToUnixTimeMilliseconds());
        var id = Normal(match.Value);
        // A version 7 UUID begins with the time of its creation.
        return values.Contains(id)
            || (
                id is { Length: 32 }
                && id[12] == '7'
                && IsDuringRun(long.Parse(id.AsSpan(0, 12), NumberStyles.HexNumber, CultureInfo.InvariantCulture))
            );
    }

    private bool IsDuringRun(long unixMs) =>
        unixMs >= (from - ClockSkew).ToUnixTimeMilliseconds() && unixMs <= (to + ClockSkew).ToUnixTimeMilliseconds();

    private static string Normal(string value) => Guid.TryParse(value, out var id) ? id.ToString("N") : value;

    [GeneratedRegex(
        @"(?<time>[0-9]{4}-[0-9]{2}-[0-9]{2}[T ][0-9]{2}:[0-9]{2}:[0-9]{2}(\.[0-9]{1,9})?(Z|[+-][0-9]{2}:[0-9]{2})?)|(?<![A-Z2-7])[A-Z2-7]{52}|[0-9a-f]{32}|[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}",
        RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant,
        matchTimeoutMilliseconds: 5_000
    )]
    private static partial Regex Candidates();
}
