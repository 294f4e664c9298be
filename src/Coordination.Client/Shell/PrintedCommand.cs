using System.Globalization;

namespace Coordination.Client;

/// <summary>
/// Builds a <c>coordination</c> command that a person can paste: neither the shell nor our parser interprets its values.
/// Never shorten the result, because a cut can remove a closing quote or change an id.
/// </summary>
internal sealed class PrintedCommand
{
    private readonly string verbs;
    private readonly string[] arguments;
    private readonly List<string> options = [];

    private PrintedCommand(string verbs, string[] arguments) => (this.verbs, this.arguments) = (verbs, arguments);

    /// <summary>Starts with constant verbs, such as <c>runs show</c>, and their positional arguments.</summary>
    public static PrintedCommand Of(string verbs, params object?[] arguments) => new(verbs, [.. arguments.Select(TextOf)]);

    /// <summary>Adds the option unless its value is null.</summary>
    public PrintedCommand Option(string name, object? value)
    {
        if (value is not null)
        {
            var text = TextOf(value);
            options.Add($"--{name}{(IsParserSyntax(text) ? '=' : ' ')}{ShellWord.Of(text)}");
        }

        return this;
    }

    public PrintedCommand Flag(string name, bool isSet = true)
    {
        if (isSet)
        {
            options.Add($"--{name}");
        }

        return this;
    }

    /// <summary>Returns the command for the terminal of this process. Never store it, because it depends on the system.</summary>
    public string ForTerminal() => PowerShellCommand.IfPreferred(ToString());

    /// <summary>Returns the command for a POSIX shell.</summary>
    public override string ToString()
    {
        var quoted = arguments.Select(ShellWord.Of);
        var words = arguments.Any(IsParserSyntax) ? options.Append("--").Concat(quoted) : quoted.Concat(options);
        return string.Join(' ', words.Prepend($"coordination {verbs}"));
    }

    // The parser would read these values as an option, a response file or a request for help.
    private static bool IsParserSyntax(string value) => value is ['-' or '@', ..] or ['/', 'h' or '?'] or ['/', 'h' or '?', ':' or '=', ..];

    private static string TextOf(object? value) => Convert.ToString(value, CultureInfo.InvariantCulture) ?? "";
}
