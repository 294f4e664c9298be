using System.Text;
using System.Text.RegularExpressions;

namespace Coordination.Client;

/// <summary>Translates a <see cref="PrintedCommand"/> for a person at a terminal. What is stored, served or written as JSON keeps the POSIX form.</summary>
internal static partial class PowerShellCommand
{
    /// <summary>Whether this process's user presumably types into PowerShell. Git Bash sets <c>MSYSTEM</c>.</summary>
    public static bool IsPreferred { get; } = OperatingSystem.IsWindows() && Environment.GetEnvironmentVariable("MSYSTEM") is null or "";

    /// <summary>Returns the command in the form for this process's user.</summary>
    public static string IfPreferred(string command) => IsPreferred ? Of(command) : command;

    /// <summary>Requotes the words that <see cref="ShellWord"/> has written.</summary>
    public static string Of(string command) => Word().Replace(command, word => Quoted(ValueOf(word)));

    private static string ValueOf(Match word) =>
        word.Groups["octal"] is { Success: true } octal
            ? Encoding.UTF8.GetString([
                .. Byte().Matches(octal.Value).Select(one => one.Length == 1 ? (byte)one.Value[0] : Convert.ToByte(one.Value[1..], 8)),
            ]) + word.Groups["feeds"].Value
            : string.Concat(word.Groups["text"].Captures.Select(text => text.Value));

    // PowerShell takes typographic apostrophes for quotes too.
    private static string Quoted(string value) =>
        value.EnumerateRunes().Any(ShellWord.IsInvisible)
            ? $"\"{string.Concat(value.Select(c => char.IsAsciiLetterOrDigit(c) || c is ' ' or '.' or ':' or '/' or '-' ? $"{c}" : $"$([char]{(int)c})"))}\""
            : $"'{string.Concat(value.Select(c => new string(c, c is '\'' or (>= '\u2018' and <= '\u201b') ? 2 : 1)))}'";

    // The last alternative is a bare word that PowerShell would read as a variable, or split as a parameter.
    [GeneratedRegex(
        """('(?<text>[^']*)'|\\(?<text>'))+|"\$\(printf '(?<octal>[^']*)'\)(?<feeds>\n*)"|(?<= )(?<text>(@|-[^- ])[^ ]*)""",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 10_000
    )]
    private static partial Regex Word();

    [GeneratedRegex(@"\\[0-7]{3}|.", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Byte();
}
