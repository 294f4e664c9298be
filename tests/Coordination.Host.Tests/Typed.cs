using System.Text.Json;
using System.Text.RegularExpressions;
using Coordination.Host.CommandLine;
using Coordination.Testing;

namespace Coordination.Host.Tests;

/// <summary>A command line as a person types it, carried out in this process.</summary>
internal sealed partial record Typed(int ExitCode, string Out, string Error)
{
    /// <summary>Everything that was shown, on either stream.</summary>
    public string All => Out + Error;

    public JsonElement Json => JsonSerializer.Deserialize<JsonElement>(Out);

    public static Task<Typed> RunAsync(params string[] args) => RunAsync([], args, input: "");

    /// <summary>As a person sees it, not as a program that it is piped into; without colours.</summary>
    public static async Task<Typed> AtTerminalAsync(params string[] args)
    {
        var seen = await RunAsync([], args, isInteractive: true);
        return seen with { Out = Colour().Replace(seen.Out, "") };
    }

    public static async Task<Typed> RunAsync(
        Dictionary<string, string?> environment,
        string[] args,
        string input = "",
        string? folder = null,
        bool isInteractive = false,
        CancellationToken cancellationToken = default
    )
    {
        environment = new(environment, environment.Comparer);
        environment.TryAdd(TestDefaults.Variable, TestDefaults.Newest);
        using var reader = new StringReader(input);
        await using var output = new StringWriter();
        await using var error = new StringWriter();
        var terminal = new Terminal(reader, output, error)
        {
            Environment = environment,
            Folder = folder,
            IsInteractive = isInteractive,
        };
        var exitCode = await CoordinationCommand.RunAsync(args, terminal, cancellationToken);
        return new Typed(exitCode, output.ToString(), error.ToString());
    }

    [GeneratedRegex("\u001b\\[[0-9;]*m", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Colour();
}
