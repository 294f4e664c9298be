using System.Collections;
using System.Globalization;
using System.Text;

namespace Coordination.Host.CommandLine;

/// <summary>Where a command reads and writes, and the environment it sees.</summary>
internal sealed record Terminal(TextReader In, TextWriter Out, TextWriter Error)
{
    /// <summary>A person looks at the output: colours, live tables and questions make sense.</summary>
    public bool IsInteractive { get; init; }

    /// <summary>A person looks at the log.</summary>
    public bool IsErrorInteractive { get; init; }

    public IReadOnlyDictionary<string, string?> Environment { get; init; } =
        new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);

    /// <summary>Folder of the optional <c>appsettings.json</c>; null: none is read.</summary>
    public string? Folder { get; init; }

    /// <summary>The command that starts this program again; null if it runs inside another one.</summary>
    public IReadOnlyList<string>? OwnCommand { get; init; }

    /// <summary>Whether JSON has only ASCII. PowerShell on Windows decodes a program's output by a code page, even for <c>&gt;</c> in older versions.</summary>
    public bool EscapesJson { get; init; }

    /// <summary>Returns the spelling of a JSON text that reaches the reader unchanged.</summary>
    public string Spell(string json)
    {
        if (!EscapesJson || Ascii.IsValid(json))
            return json;
        var escaped = new StringBuilder(json.Length);
        foreach (var c in json)
            _ = char.IsAscii(c) ? escaped.Append(c) : escaped.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:X4}");
        return escaped.ToString();
    }

    public void WriteJson(string json) => Out.WriteLine(Spell(json));

    /// <summary>Asks the person a question whose default answer is no.</summary>
    public bool Confirms(string question)
    {
        Error.Write($"{question} [y/N] ");
        return In.ReadLine()?.Trim() is "y" or "Y" or "yes";
    }

    public static Terminal OfThisProcess()
    {
        StandardStreams.UseUnicode();
        return new(Console.IsInputRedirected ? Piped() : Console.In, Console.Out, Console.Error)
        {
            IsInteractive = !Console.IsOutputRedirected && !Console.IsInputRedirected,
            IsErrorInteractive = !Console.IsErrorRedirected,
            EscapesJson = OperatingSystem.IsWindows() && Console.IsOutputRedirected,
            Environment = Named(
                System
                    .Environment.GetEnvironmentVariables()
                    .Cast<DictionaryEntry>()
                    .Select(entry => KeyValuePair.Create((string)entry.Key, (string?)entry.Value))
            ),
            Folder = Directory.GetCurrentDirectory(),
            OwnCommand =
                Path.GetFileNameWithoutExtension(System.Environment.ProcessPath) == "dotnet"
                    ? [System.Environment.ProcessPath!, System.Environment.GetCommandLineArgs()[0]]
                    : [System.Environment.ProcessPath!],
        };
    }

    /// <summary>
    /// Names count without their case, as in settings. Of several that differ in nothing else (<c>http_proxy</c> beside <c>HTTP_PROXY</c>) the last in the order
    /// of characters counts, whatever order the system lists them in.
    /// </summary>
    public static IReadOnlyDictionary<string, string?> Named(IEnumerable<KeyValuePair<string, string?>> variables)
    {
        var environment = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        foreach (var (name, value) in variables.OrderBy(variable => variable.Key, StringComparer.Ordinal))
            environment[name] = value;
        return environment;
    }

    /// <summary>What programs pipe may begin with the mark of its encoding, as files do.</summary>
    private static StreamReader Piped() => new(Console.OpenStandardInput(), TextFile.StrictUtf8, detectEncodingFromByteOrderMarks: true);
}
