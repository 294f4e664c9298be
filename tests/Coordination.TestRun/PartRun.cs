using System.Diagnostics;
using Coordination.Testing;

namespace Coordination.TestRun;

/// <summary>Runs a part's program and reads what it left.</summary>
internal sealed class PartRun(string results, TimeSpan limit, Func<string, Task<IReadOnlyDictionary<string, string>>> servers)
{
    /// <summary>Removes what an owner has left on the servers of a kind.</summary>
    public Func<string, string, Task> CleanUp { get; init; } = (_, _) => Task.CompletedTask;

    public async Task<ProjectResult> RunAsync(Part part)
    {
        var folder = Path.Combine(results, part.Folder);
        Directory.CreateDirectory(folder);
        var path = Path.Combine(folder, part.Program.Name);
        var start = new ProcessStartInfo(part.Program.File)
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        string[] arguments =
        [
            "-noColor",
            "-noLogo",
            "-noAutoReporters",
            "-longRunning",
            "60",
            "-result-xml",
            path + ".xml",
            .. part.Choice,
        ];
        foreach (var argument in arguments)
            start.ArgumentList.Add(argument);
        var owner = ResourceNames.NewOwner();
        start.Environment[ResourceNames.OwnerVariable] = owner;
        foreach (var (name, value) in await servers(part.Servers))
            start.Environment[name] = value;
        foreach (var (name, value) in part.Environment)
            start.Environment[name] = value;

        var clock = Stopwatch.StartNew();
        int code;
        await using (var log = new StreamWriter(path + ".log") { AutoFlush = true })
        {
            using var process = Process.Start(start)!;
            process.StandardInput.Close();
            var writing = TextWriter.Synchronized(log);
            process.OutputDataReceived += (_, line) =>
            {
                writing.WriteLine(line.Data);
                if (line.Data?.Contains(ProjectResult.LeftThreads, StringComparison.OrdinalIgnoreCase) == true)
                    process.Kill();
            };
            process.ErrorDataReceived += (_, line) => writing.WriteLine(line.Data);
            process.BeginOutputReadLine();
            process.BeginErrorReadLine();
            code = await EndAsync(process);
        }
        await File.WriteAllTextAsync(path + ".exit", $"{code} {clock.Elapsed.TotalSeconds:0.0}");
        await CleanUp(part.Servers, owner);
        return ProjectResult.Read(path + ".exit");
    }

    private async Task<int> EndAsync(Process process)
    {
        using var deadline = new CancellationTokenSource(limit);
        try
        {
            await process.WaitForExitAsync(deadline.Token);
            return process.ExitCode;
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            return ProjectResult.RanTooLong;
        }
    }
}
