using System.Text.Json;
using System.Text.RegularExpressions;
using Coordination.Host.CommandLine;

namespace Coordination.Compatibility.Tests.Names;

/// <summary>A line as it is typed into a shell, carried out in this process.</summary>
internal sealed partial record Typed(int ExitCode, string Out, string Error)
{
    public JsonElement Json => JsonSerializer.Deserialize<JsonElement>(Out);

    public static async Task<Typed> RunAsync(
        string line,
        IReadOnlyDictionary<string, string?> environment,
        string input = "",
        LiveOutput? live = null,
        CancellationToken cancellationToken = default
    )
    {
        using var reader = new StringReader(input);
        await using var output = live ?? new LiveOutput();
        await using var error = new StringWriter();
        var terminal = new Terminal(reader, output, error) { Environment = environment };
        var exitCode = await CoordinationCommand.RunAsync(Words(line), terminal, cancellationToken);
        return new Typed(exitCode, output.ToString(), error.ToString());
    }

    /// <summary>What follows the program's name, as a shell hands it over.</summary>
    public static string[] Words(string line) =>
        [.. Word().Matches(line).Skip(1).Select(word => word.Groups["quoted"] is { Success: true } quoted ? quoted.Value : word.Value)];

    [GeneratedRegex("""'(?<quoted>[^']*)'|"(?<quoted>[^"]*)"|\S+""", RegexOptions.None, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex Word();
}
