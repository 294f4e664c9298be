using System.Globalization;
using System.Text.RegularExpressions;

namespace Coordination.Host.CommandLine;

/// <summary>
/// Text of strangers for a terminal: what could move the cursor, ring, or turn the direction of what is ours becomes a question mark. Lines stay lines.
/// </summary>
internal static partial class Harmless
{
    public static string Of(string text) => text.Any(IsHarm) ? string.Concat(text.Select(c => IsHarm(c) ? '?' : c)) : text;

    /// <summary>Turns line breaks into spaces, except those before a quotation mark, with which a word of a printed command may end (<see cref="ShellWord"/>).</summary>
    public static string OneLine(string text) => Of(LineBreak().Replace(text.ReplaceLineEndings("\n"), " "));

    /// <summary>Marks every line of a stranger's text, so that none passes for a line of ours.</summary>
    public static string Quoted(string text) =>
        string.Join('\n', text.ReplaceLineEndings("\n").Split('\n').Select(line => "  | " + Of(line)));

    [GeneratedRegex("(?<!\n)(?>\n+)(?![\"'])", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex LineBreak();

    private static bool IsHarm(char c) =>
        c is not ('\n' or '\t')
        && char.GetUnicodeCategory(c)
            is UnicodeCategory.Control
                or UnicodeCategory.Format
                or UnicodeCategory.LineSeparator
                or UnicodeCategory.ParagraphSeparator;
}
