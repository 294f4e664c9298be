using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.IO.Pipes;
using System.Text;
using Coordination.Mcp;

namespace Coordination.Gateway;

/// <summary>
/// A started command with its descendants. Disposal kills them all. On Windows they are in a job object. Elsewhere, disposal misses the orphans unless
/// there is a <see cref="ProcessGuard"/>.
/// </summary>
internal sealed class ProcessTree : IAsyncDisposable
{
    private readonly TaskCompletionSource<int> exited = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource terminated = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Process root = new();
    private readonly AnonymousPipeServerStream? lifeline;
    private readonly Task watching;
    private readonly WindowsJob? job;

    /// <param name="start">The command.</param>
    /// <param name="guard">The command that starts a guard; null for none. Windows needs none.</param>
    /// <param name="output">Takes each line of the standard output and error; null lets the command inherit both.</param>
    /// <exception cref="Win32Exception">The command cannot be executed.</exception>
    public ProcessTree(ProcessStartInfo start, IReadOnlyList<string>? guard, Action<string>? output)
    {
        root.StartInfo = start;
        start.RedirectStandardOutput = start.RedirectStandardError = output is not null;
        start.StandardOutputEncoding = start.StandardErrorEncoding = output is null ? null : Encoding.UTF8;
        if (OperatingSystem.IsWindows() || guard is null)
        {
            job = Start(output);
            watching = Detached.Run(WatchCommandAsync);
            return;
        }

        lifeline = new AnonymousPipeServerStream(PipeDirection.Out, HandleInheritability.Inheritable);
        var reports = new AnonymousPipeServerStream(PipeDirection.In, HandleInheritability.Inheritable);
        string[] prefix =
        [
            .. guard.Skip(1),
            ProcessGuard.Argument,
            lifeline.GetClientHandleAsString(),
            reports.GetClientHandleAsString(),
            start.FileName,
        ];
        foreach (var (index, word) in prefix.Index())
        {
            start.ArgumentList.Insert(index, word);
        }

        start.FileName = guard[0];
        Start(output);
        lifeline.DisposeLocalCopyOfClientHandle();
        reports.DisposeLocalCopyOfClientHandle();
        watching = Detached.Run(() => WatchGuardAsync(reports));
    }

    /// <summary>The exit code of the command, which may only be a launcher. It fails with a <see cref="Win32Exception"/> if the guard cannot execute it.</summary>
    public Task<int> Exited => exited.Task;

    /// <summary>Completes when the guard gets SIGTERM.</summary>
    public Task Terminated => terminated.Task;

    /// <summary>Completes when no process of the tree is known to be left.</summary>
    public Task Emptied => watching;

    /// <summary>Whether disposal has made certain that no process of the tree is left.</summary>
    public bool IsGone { get; private set; }

    public async ValueTask DisposeAsync()
    {
        if (OperatingSystem.IsWindows())
        {
            await job!.DisposeAsync();
            IsGone = true;
            return;
        }

        if (lifeline is null)
        {
            root.Kill(entireProcessTree: true);
            return;
        }

        await lifeline.DisposeAsync();
        await watching;
        root.Dispose();
    }

    private WindowsJob? Start(Action<string>? output)
    {
        var started = OperatingSystem.IsWindows() ? new WindowsJob(root) : null;
        if (started is null)
        {
            root.Start();
        }

        if (output is not null)
        {
            root.OutputDataReceived += Forward;
            root.ErrorDataReceived += Forward;
            root.BeginOutputReadLine();
            root.BeginErrorReadLine();
        }

        return started;

        void Forward(object sender, DataReceivedEventArgs line)
        {
            if (line.Data is { } text)
            {
                output(text);
            }
        }
    }

    private async Task WatchCommandAsync()
    {
        await root.WaitForExitAsync();
        exited.TrySetResult(root.ExitCode);
        if (OperatingSystem.IsWindows())
        {
            await job!.WaitUntilEmptyAsync();
        }
    }

    private async Task WatchGuardAsync(Stream reports)
    {
        using var reader = new StreamReader(reports);
        while (await reader.ReadLineAsync() is { } line)
        {
            _ =
                line == ProcessGuard.Terminated ? terminated.TrySetResult()
                : line == ProcessGuard.Emptied ? IsGone = true
                : int.TryParse(line, CultureInfo.InvariantCulture, out var code) ? exited.TrySetResult(code)
                : exited.TrySetException(new Win32Exception(line));
        }

        await root.WaitForExitAsync();
        if (root.ExitCode != 0)
        {
            // The guard has been killed before its descendants.
            Unix.KillGroup(root.Id);
        }

        exited.TrySetResult(root.ExitCode);
    }
}
