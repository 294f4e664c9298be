using System.Collections.Concurrent;
using System.Diagnostics;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>A process with its output. Disposal kills it and its children.</summary>
internal sealed class ChildProcess : IAsyncDisposable
{
    private readonly ConcurrentQueue<string> lines = new();
    private readonly ConcurrentQueue<string> errors = new();
    private readonly Process process;

    public ChildProcess(string[] command, params IEnumerable<(string Name, string Value)> variables)
    {
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (name, value) in variables)
            start.Environment[name] = value;
        process = Process.Start(start)!;
        process.OutputDataReceived += (_, line) => Keep(lines, line);
        process.ErrorDataReceived += (_, line) => Keep(errors, line);
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
    }

    /// <summary>The path of the command <c>coordination</c>.</summary>
    public static string Coordination =>
        Environment.GetEnvironmentVariable("COORDINATION_BIN") ?? Path.Combine(AppContext.BaseDirectory, "coordination");

    /// <summary>The lines of standard output so far.</summary>
    public IReadOnlyList<string> Lines => [.. lines];

    /// <summary>Standard output and standard error.</summary>
    public string Output => string.Join('\n', lines.Concat(errors));

    /// <summary>Runs a command to its end, and returns the lines of its standard output.</summary>
    /// <exception cref="InvalidOperationException">It has failed, or has not ended within two minutes.</exception>
    public static async Task<IReadOnlyList<string>> RunAsync(string[] command, params IEnumerable<(string Name, string Value)> variables)
    {
        await using var child = new ChildProcess(command, variables);
        await child.process.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(2)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return child.process is { HasExited: true, ExitCode: 0 }
            ? child.Lines
            : throw new InvalidOperationException($"{string.Join(' ', command)} has failed or has not ended.\n{child.Output}");
    }

    public async ValueTask DisposeAsync()
    {
        process.Kill(entireProcessTree: true);
        await process.WaitForExitAsync();
        process.Dispose();
    }

    private static void Keep(ConcurrentQueue<string> kept, DataReceivedEventArgs line)
    {
        if (line.Data is { } text)
            kept.Enqueue(text);
    }
}
