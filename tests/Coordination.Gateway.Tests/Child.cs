using System.Collections.Concurrent;
using System.Diagnostics;

namespace Coordination.Gateway.Tests;

/// <summary>A process of a test, with its output.</summary>
internal sealed class Child : IDisposable
{
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private readonly ConcurrentQueue<string> lines = new();
    private readonly Process process;

    public Child(string[] command, params IEnumerable<(string Name, string Value)> variables)
    {
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (name, value) in variables)
            start.Environment[name] = value;
        process = Process.Start(start)!;
        process.OutputDataReceived += (_, line) => lines.Enqueue(line.Data ?? "");
        process.ErrorDataReceived += (_, line) => lines.Enqueue(line.Data ?? "");
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
    }

    public int Id => process.Id;

    public string Output => string.Join('\n', lines);

    /// <summary>Waits for the nth line of the output that has this text.</summary>
    public async Task<string> LineAsync(string part, int nth = 1)
    {
        string? Find() => lines.Where(line => line.Contains(part, StringComparison.Ordinal)).ElementAtOrDefault(nth - 1);
        await Testing.Eventually.Until(() => Find() is not null || process.HasExited, Timeout, $"the line '{part}'");
        return Find().ShouldNotBeNull(Output);
    }

    /// <summary>A negative id names a process group.</summary>
    public static async Task SignalAsync(int id, string signal)
    {
        using var kill = new Child(["sh", "-c", $"kill -{signal} {id}"]);
        (await kill.ExitCodeAsync()).ShouldBe(0, kill.Output);
    }

    /// <summary>Also waits for every process that has inherited the output.</summary>
    public async Task<int> ExitCodeAsync()
    {
        await process.WaitForExitAsync().WaitAsync(Timeout);
        return process.ExitCode;
    }

    public void Dispose()
    {
        process.Kill(entireProcessTree: true);
        process.Dispose();
    }
}
