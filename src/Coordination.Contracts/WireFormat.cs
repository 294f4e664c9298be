using System.Globalization;

namespace Coordination.Contracts;

/// <summary>Validates the text formats of bodies and headers.</summary>
internal static class WireFormat
{
    /// <summary>Accepts 1 to 64 characters from <c>a-z 0-9 -</c>.</summary>
    public static bool IsName(string value) => value.Length is >= 1 and <= 64 && All(value, c => IsLowerOrDigit(c) || c == '-');

    /// <summary>Accepts 1 to 64 characters from <c>a-z 0-9 - _</c>.</summary>
    public static bool IsStepId(string value) => value.Length is >= 1 and <= 64 && All(value, c => IsLowerOrDigit(c) || c is '-' or '_');

    /// <summary>Accepts dot-separated names followed by a major version, such as <c>refund.v1</c>, with at most 100 characters.</summary>
    public static bool IsContractId(string value) => TrySplitContractId(value, out _, out _);

    public static bool TrySplitContractId(string value, out string name, out int major)
    {
        (name, major) = ("", 0);
        var mark = value.LastIndexOf(".v", StringComparison.Ordinal);
        if (value.Length > 100 || mark < 1)
        {
            return false;
        }

        name = value.Substring(0, mark);
        var digits = value.Substring(mark + 2);
        return name.Split('.').All(IsName) && TryCount(digits, 9999, out major) && digits[0] != '0';
    }

    /// <summary>Parses decimal digits without a sign, white space or a decimal point.</summary>
    public static bool TryCount(string value, int max, out int number)
    {
        var ok = TryCount(value, (long)max, out var wide);
        number = (int)wide;
        return ok;
    }

    /// <inheritdoc cref="TryCount(string,int,out int)"/>
    public static bool TryCount(string value, long max, out long number)
    {
        if (
            value.Length is >= 1 and <= 19
            && All(value, c => c is >= '0' and <= '9')
            && long.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out number)
            && number <= max
        )
        {
            return true;
        }

        number = 0;
        return false;
    }

    /// <summary>
    /// Parses 32 hexadecimal digits in five groups. The framework's parser alone would accept white space and, on old runtimes, signs.
    /// </summary>
    public static bool TryId(string value, out Guid id) =>
        Guid.TryParseExact(value, "D", out id) && value.Length == 36 && All(value, c => Uri.IsHexDigit(c) || c == '-');

    /// <summary>Accepts printable ASCII, which every client and log can display.</summary>
    public static bool IsVisibleText(string value, int max) =>
        value.Length >= 1 && value.Length <= max && All(value, c => c is >= ' ' and <= '~');

    /// <summary>Validates a W3C <c>traceparent</c>: all of version 00, and the first four parts of later versions.</summary>
    public static bool IsTraceParent(string value)
    {
        if (value.Length < 55 || value.Length > 200 || value[2] != '-' || value[35] != '-' || value[52] != '-')
        {
            return false;
        }

        var version = value.Substring(0, 2);
        return IsHex(version)
            && version != "ff"
            && (version == "00" ? value.Length == 55 : value.Length == 55 || value[55] == '-')
            && IsHex(value.Substring(3, 32))
            && value.Substring(3, 32).Any(c => c != '0')
            && IsHex(value.Substring(36, 16))
            && value.Substring(36, 16).Any(c => c != '0')
            && IsHex(value.Substring(53, 2));
    }

    /// <summary>Unlike LINQ, it allocates no enumerator. Every message passes dozens of these checks.</summary>
    private static bool All(string value, Func<char, bool> condition)
    {
        foreach (var c in value)
        {
            if (!condition(c))
            {
                return false;
            }
        }

        return true;
    }

    private static bool IsHex(string value) => All(value, c => c is >= '0' and <= '9' or >= 'a' and <= 'f');

    private static bool IsLowerOrDigit(char c) => c is >= 'a' and <= 'z' or >= '0' and <= '9';
}
