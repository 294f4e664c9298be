using System.Globalization;
using System.Text;

namespace Coordination.Client;

/// <summary>Writes a value so that a POSIX shell reads it as one unchanged word.</summary>
internal static class ShellWord
{
    /// <summary>Quotes the value only if it needs quotes.</summary>
    public static string Of(string value) =>
        value is [not '=', ..] && value.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.' or '/' or ':' or '=' or '@' or '+')
            ? value
            : Quoted(value);

    /// <summary>Always quotes the value. Invisible characters go through printf, because dash does not know <c>$'…'</c>.</summary>
    public static string Quoted(string value)
    {
        // A command substitution drops final line feeds, so they stay outside it.
        var body = value.TrimEnd('\n');
        return body.EnumerateRunes().Any(IsInvisible)
            ? $"\"$(printf '{Octal(body)}'){value[body.Length..]}\""
            : $"'{value.Replace("'", "'\\''", StringComparison.Ordinal)}'";
    }

    public static bool IsInvisible(Rune rune) =>
        Rune.GetUnicodeCategory(rune)
            is UnicodeCategory.Control
                or UnicodeCategory.Format
                or UnicodeCategory.LineSeparator
                or UnicodeCategory.ParagraphSeparator;

    // No argument can contain U+0000. A shell would drop it, and the rest could be another id.
    private static string Octal(string text) =>
        string.Concat(
            Encoding
                .UTF8.GetBytes(text.Replace('\0', '\uFFFD'))
                .Select(code =>
                    char.IsAsciiLetterOrDigit((char)code) || (char)code is ' ' or '.' or ',' or ':' or '/' or '_'
                        ? $"{(char)code}"
                        : "\\" + Convert.ToString(code, 8).PadLeft(3, '0')
                )
        );
}
