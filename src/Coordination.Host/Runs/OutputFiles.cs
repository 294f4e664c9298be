using System.Text.Json;
using Coordination.Host.CommandLine;

namespace Coordination.Host.Runs;

/// <summary>Reads the corrected outputs that <c>--output STEP=FILE</c> names.</summary>
internal static class OutputFiles
{
    /// <summary>Returns null if there are no arguments.</summary>
    /// <exception cref="CommandFailure">An argument is malformed, or its file is unreadable or not JSON.</exception>
    public static async Task<Dictionary<string, JsonElement>?> ReadAsync(
        IEnumerable<string> arguments,
        Terminal terminal,
        CancellationToken cancellationToken
    )
    {
        var outputs = new Dictionary<string, JsonElement>(StringComparer.Ordinal);
        foreach (var argument in arguments)
        {
            if (argument.Split('=', 2) is not [{ Length: > 0 } step, var file])
                throw new CommandFailure(ExitCode.Usage, $"--output takes STEP=FILE, for example outline=outline.json, not '{argument}'.");
            if (outputs.ContainsKey(step))
                throw new CommandFailure(ExitCode.Usage, $"--output names step '{step}' twice.");
            outputs[step] = Parse(
                await InputFile.ReadAsync(file, terminal, FileLimits.StepOutput, cancellationToken),
                InputFile.NameOf(file)
            );
        }
        return outputs.Count == 0 ? null : outputs;
    }

    private static JsonElement Parse(string text, string name)
    {
        if (string.IsNullOrWhiteSpace(text))
            throw new CommandFailure(ExitCode.Usage, $"{name} is empty. It must hold the step's output as JSON.");
        if (text.Contains('\0', StringComparison.Ordinal))
            throw new CommandFailure(
                ExitCode.Usage,
                $"{name} has NUL bytes, so it may be UTF-16 without a byte order mark. Save it as UTF-8."
            );
        try
        {
            return JsonElement.Parse(text, new JsonDocumentOptions { AllowDuplicateProperties = false });
        }
        catch (JsonException exception)
        {
            throw new CommandFailure(ExitCode.Usage, JsonFault.In(name, exception));
        }
    }
}
