using System.Diagnostics;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>Runs a command-line program to its end.</summary>
internal static class Tool
{
    /// <returns>Its standard output.</returns>
    public static async Task<string> RunAsync(string program, Dictionary<string, string?> environment, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments) { UseShellExecute = false, RedirectStandardOutput = true };
        foreach (var (name, value) in environment)
            start.Environment[name] = value;
        using var process = Process.Start(start)!;
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return process.ExitCode == 0 ? output : throw new InvalidOperationException($"{program} ended with {process.ExitCode}: {output}");
    }
}
