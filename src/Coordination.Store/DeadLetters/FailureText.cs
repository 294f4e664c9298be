namespace Coordination.Store;

/// <summary>Sanitizes untrusted text for a terminal or browser: one line of bounded length.</summary>
internal static class FailureText
{
    public const int Most = 500;

    public static string Of(string text)
    {
        var line = string.Concat(text.Select(c => char.IsControl(c) ? ' ' : c));
        return line.Length <= Most ? line : line[..(char.IsHighSurrogate(line[Most - 1]) ? Most - 1 : Most)];
    }
}
