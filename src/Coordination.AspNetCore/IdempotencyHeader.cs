using System.Text.RegularExpressions;

namespace Coordination.AspNetCore;

/// <summary>Reads the header <c>Idempotency-Key</c>. Its IETF draft quotes the key as a string of RFC 8941, and most clients send it bare. Pure.</summary>
internal static partial class IdempotencyHeader
{
    /// <summary>Returns the key that a header's value spells. A value that is no valid quoted string is the key itself.</summary>
    public static string KeyOf(string sent) => IsQuoted(sent) ? Escape().Replace(sent[1..^1], "$1") : sent;

    public static bool IsQuoted(string sent) => Quoted().IsMatch(sent);

    /// <summary>Returns the other value that spells the same key; null if there is none, as for a key that is not ASCII or is itself quoted.</summary>
    public static string? OtherSpelling(string sent)
    {
        if (IsQuoted(sent))
            return KeyOf(sent) is { Length: > 0 } bare && bare == bare.Trim() && !IsQuoted(bare) ? bare : null;
        var quoted = $"\"{sent.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";
        return sent.Length > 0 && IsQuoted(quoted) ? quoted : null;
    }

    [GeneratedRegex("""\A"(?:[ !#-\[\]-~]|\\["\\])*"\z""", RegexOptions.None, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex Quoted();

    [GeneratedRegex(@"\\(?<1>.)", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex Escape();
}
