using System.Diagnostics;
using System.Text;

namespace Coordination.Packages.Tests;

/// <summary>A program as a user starts it: its output is kept, and disposing ends it with what it started.</summary>
internal sealed class OtherProgram : IDisposable
{
    private readonly Process process;
    private readonly string typed;
    private readonly StringBuilder output = new();

    private OtherProgram(string folder, IReadOnlyDictionary<string, string> environment, string program, string[] arguments)
    {
        typed = $"{Path.GetFileName(program)} {string.Join(' ', arguments)}";
        var start = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = folder,
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        // The packages' folder is the test's own, and no build process is left behind that keeps the output open.
        start.Environment.Remove("NUGET_PACKAGES");
        start.Environment["MSBUILDDISABLENODEREUSE"] = "1";
        start.Environment["DOTNET_NOLOGO"] = "1";
        start.Environment["DOTNET_CLI_TELEMETRY_OPTOUT"] = "1";
        foreach (var (name, value) in environment)
            start.Environment[name] = value;
        process = new Process { StartInfo = start };
        process.OutputDataReceived += (_, line) => Keep(line.Data);
        process.ErrorDataReceived += (_, line) => Keep(line.Data);
        process.Start();
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
    }

    public int Id => process.Id;

    public bool HasEnded => process.HasExited;

    public string Output
    {
        get
        {
            lock (output)
                return output.ToString();
        }
    }

    public static OtherProgram Start(
        string folder,
        IReadOnlyDictionary<string, string> environment,
        string program,
        params string[] arguments
    ) => new(folder, environment, program, arguments);

    /// <summary>What it printed, once it has ended well.</summary>
    /// <exception cref="InvalidOperationException">It ended otherwise.</exception>
    public async Task<string> EndAsync(CancellationToken cancellationToken)
    {
        await process.WaitForExitAsync(cancellationToken);
        return process.ExitCode == 0 ? Output : throw new InvalidOperationException($"{this} ended with {process.ExitCode}.\n{Output}");
    }

    public override string ToString() => typed;

    public void Dispose()
    {
        if (!process.HasExited)
            process.Kill(entireProcessTree: true);
        process.Dispose();
    }

    private void Keep(string? line)
    {
        if (line is null)
            return;
        lock (output)
            output.Append(line).Append('\n');
    }
}
