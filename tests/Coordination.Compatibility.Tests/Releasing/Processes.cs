using System.Diagnostics;

namespace Coordination.Compatibility.Tests.Releasing;

internal static class Processes
{
    /// <summary>Runs a program for at most a minute. The output includes standard error.</summary>
    public static async Task<(int ExitCode, string Output)> RunAsync(DirectoryInfo folder, string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = folder.FullName,
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment.Remove("DOTNET_ROLL_FORWARD");
        using var process = Process.Start(start)!;
        try
        {
            var (output, error) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
            await Task.WhenAll(output, error, process.WaitForExitAsync()).WaitAsync(TimeSpan.FromMinutes(1));
            return (process.ExitCode, (await output + await error).Trim());
        }
        finally
        {
            process.Kill(entireProcessTree: true);
        }
    }
}
