using System.Globalization;

namespace Coordination.Host.CommandLine;

/// <summary>Parses amounts of money and tokens, the same way in every culture.</summary>
internal static class Amounts
{
    /// <summary>Returns null if the option was not given.</summary>
    /// <exception cref="CommandFailure">The text is not a valid amount.</exception>
    public static decimal? Usd(string option, string? text)
    {
        if (text is null)
            return null;
        var digits = text.Trim() is ['$', .. var rest] ? rest : text;
        // "5,500" is five and a half dollars to some people and 5500 to others.
        var fault = digits.Contains(',', StringComparison.Ordinal)
            ? "contains a comma. Write decimals with a point, and omit thousands separators: 5.50 or 1500"
            : Number(digits) switch
            {
                null => "is not a number. Give US dollars in digits, such as 5 or 0.25",
                <= 0 => "must be more than 0",
                < 0.000001 => "is too small. The minimum is 0.000001",
                > 1e9 => "is too large. The maximum is 1000000000",
                _ => null,
            };
        // The division drops trailing zeros, so that 5 and 5.00 give the same plan.
        return fault is null ? Exact(digits) / 1.000000000000000000000000000m : throw Refused(option, text, fault);
    }

    /// <inheritdoc cref="Usd"/>
    public static long? Tokens(string option, string? text)
    {
        if (text is null)
            return null;
        // A point is refused even in "5.000", which may mean five thousand.
        var fault = text.AsSpan().ContainsAny(',', '.')
            ? "must be a whole number without separators, such as 2000000"
            : Number(text) switch
            {
                null => "is not a number. Give tokens in digits, such as 2000000",
                <= 0 => "must be more than 0",
                > 1e15 => "is too large. The maximum is 1000000000000000",
                { } tokens when !double.IsInteger(tokens) => "must be a whole number",
                _ => null,
            };
        return fault is null ? (long)Exact(text) : throw Refused(option, text, fault);
    }

    private static double? Number(string text) =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) && text.Any(char.IsAsciiDigit)
            ? number
            : null;

    private static decimal Exact(string text) => decimal.Parse(text, NumberStyles.Float, CultureInfo.InvariantCulture);

    private static CommandFailure Refused(string option, string text, string fault) =>
        new(ExitCode.Usage, $"{option} '{Text.Bounded(text, 64)}' {fault}.");
}
