using System.ComponentModel;
using System.Diagnostics;
using System.IO.Pipes;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Text;

namespace Coordination.Gateway;

/// <summary>
/// The process between a gateway and its program on Linux and macOS. It outlives a killed gateway, and so can end the program's descendants:
/// 1. it starts the program in a new session, which a signal to the gateway's process group does not reach;
/// 2. it reports the program's exit code, or why it could not start, in one line;
/// 3. when the gateway closes the lifeline or dies, it kills the descendants, and reports if none is left. Linux makes each orphan its child.
/// </summary>
internal static class ProcessGuard
{
    /// <summary>The first argument, with which the command acts as a guard.</summary>
    public const string Argument = "--guard";

    /// <summary>The line that reports a SIGTERM to the guard.</summary>
    public const string Terminated = "terminated";

    /// <summary>The line that reports that no descendant is left.</summary>
    public const string Emptied = "emptied";

    private static readonly TimeSpan KillInterval = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    [UnsupportedOSPlatform("windows")]
    public static async Task<int> RunAsync(string lifelineHandle, string reportsHandle, string[] command)
    {
        Unix.StartSession();
        var marker = Unix.TryBecomeSubreaper() ? null : $"COORDINATION_GUARD_{Guid.NewGuid():N}";
        var restoreTerminal = Unix.SaveTerminal();
        Unix.HideFromChildren(lifelineHandle);
        Unix.HideFromChildren(reportsHandle);
        await using var lifeline = new AnonymousPipeClientStream(PipeDirection.In, lifelineHandle);
        await using var reports = new AnonymousPipeClientStream(PipeDirection.Out, reportsHandle);
        using var termination = PosixSignalRegistration.Create(PosixSignal.SIGTERM, AskToDrain);
        using var interruption = PosixSignalRegistration.Create(PosixSignal.SIGINT, AskToDrain);
        using var program = new Process { StartInfo = new(command[0], command[1..]) { UseShellExecute = false } };
        if (marker is not null)
        {
            program.StartInfo.Environment[marker] = "1";
        }

        try
        {
            program.Start();
        }
        catch (Exception error) when (error is Win32Exception or InvalidOperationException)
        {
            Report(reports, error.Message.ReplaceLineEndings(" "));
            return 0;
        }

        var id = program.Id;
        using var reaping = PosixSignalRegistration.Create(PosixSignal.SIGCHLD, _ => ReapOrphans());
        await Task.WhenAny(lifeline.CopyToAsync(Stream.Null), WatchAsync(program, reports, Remaining));
        while (Remaining()?.FindAll(Unix.Kill) is [_, ..])
        {
            // A debugger that is killed at its prompt leaves the echo off.
            restoreTerminal?.Invoke();
            await Task.Delay(KillInterval);
            ReapOrphans();
        }

        if (Remaining() is [])
        {
            Report(reports, Emptied);
        }
        else
        {
            // The descendants cannot be listed, or one belongs to another user. This kills the guard too.
            Unix.KillGroup(Environment.ProcessId);
        }

        return 0;

        List<int>? Remaining() => marker is null ? Descendants.Children() : Descendants.Marked(marker);

        // The runtime reaps the program itself.
        void ReapOrphans()
        {
            if (marker is null)
            {
                Descendants.Children().FindAll(child => child != id).ForEach(Unix.Reap);
            }
        }

        void AskToDrain(PosixSignalContext signal)
        {
            signal.Cancel = true;
            Report(reports, Terminated);
        }
    }

    /// <summary>Reports the program's exit, and returns when its descendants have exited too.</summary>
    private static async Task WatchAsync(Process program, Stream reports, Func<List<int>?> remaining)
    {
        await program.WaitForExitAsync();
        Report(reports, $"{program.ExitCode}");
        while (remaining() is not [])
        {
            await Task.Delay(PollInterval);
        }
    }

    private static void Report(Stream reports, string line)
    {
        try
        {
            reports.Write(Encoding.UTF8.GetBytes(line + "\n"));
        }
        catch (Exception error) when (error is IOException or ObjectDisposedException)
        {
            // The gateway has died, which the lifeline shows too.
        }
    }
}
