using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;

namespace Coordination.Mcp;

/// <summary>A job object with a started process. No descendant can leave it, and Windows kills them all if this process dies.</summary>
[SupportedOSPlatform("windows")]
internal sealed class WindowsJob : IAsyncDisposable
{
    private const int AccountingInformation = 1;
    private const int ExtendedLimitInformation = 9;
    private const uint KillOnClose = 0x2000;
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private readonly SafeFileHandle job = CreateJobObjectW(0, 0);

    /// <summary>Starts the process in a new process group, which Ctrl+C does not reach.</summary>
    /// <exception cref="Win32Exception">The process cannot be started, or cannot be put into a job.</exception>
    public WindowsJob(Process process)
    {
        try
        {
            var limits = new Limits { Flags = KillOnClose };
            Check(!job.IsInvalid && SetInformationJobObject(job, ExtendedLimitInformation, limits, Marshal.SizeOf<Limits>()));
            // The process must not start a child before it is in the job.
            (process.StartInfo.StartSuspended, process.StartInfo.CreateNewProcessGroup) = (true, true);
            process.Start();
        }
        catch
        {
            job.Dispose();
            throw;
        }

        if (!AssignProcessToJobObject(job, process.SafeHandle))
        {
            var error = new Win32Exception();
            process.Kill();
            job.Dispose();
            throw error;
        }

        process.SafeHandle.Resume();
    }

    /// <summary>Returns when every process of the job has exited.</summary>
    public async Task WaitUntilEmptyAsync()
    {
        while (HasProcesses())
        {
            await Task.Delay(PollInterval);
        }
    }

    /// <summary>Kills the processes, and returns when they are gone.</summary>
    public async ValueTask DisposeAsync()
    {
        Check(TerminateJobObject(job, exitCode: 1));
        await WaitUntilEmptyAsync();
        job.Dispose();
    }

    private bool HasProcesses()
    {
        try
        {
            Check(QueryInformationJobObject(job, AccountingInformation, out var accounting, Marshal.SizeOf<Accounting>(), 0));
            return accounting.ActiveProcesses > 0;
        }
        catch (ObjectDisposedException)
        {
            // Only an empty job is disposed.
            return false;
        }
    }

    private static void Check(bool hasSucceeded)
    {
        if (!hasSucceeded)
        {
            throw new Win32Exception();
        }
    }

    [DllImport("kernel32", SetLastError = true)]
    private static extern SafeFileHandle CreateJobObjectW(nint attributes, nint name);

    [DllImport("kernel32", SetLastError = true)]
    private static extern bool SetInformationJobObject(SafeHandle job, int kind, in Limits information, int length);

    [DllImport("kernel32", SetLastError = true)]
    private static extern bool QueryInformationJobObject(SafeHandle job, int kind, out Accounting information, int length, nint written);

    [DllImport("kernel32", SetLastError = true)]
    private static extern bool AssignProcessToJobObject(SafeHandle job, SafeHandle process);

    [DllImport("kernel32", SetLastError = true)]
    private static extern bool TerminateJobObject(SafeHandle job, uint exitCode);

    /// <summary><c>JOBOBJECT_EXTENDED_LIMIT_INFORMATION</c>, whose size depends on that of a pointer.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct Limits
    {
        public InlineArray2<long> TimeLimits;
        public uint Flags;
        public InlineArray2<nuint> WorkingSetLimits;
        public uint ProcessLimit;
        public nuint Affinity;
        public InlineArray2<uint> Classes;
        public InlineArray6<ulong> IoCounters;
        public InlineArray4<nuint> MemoryLimits;
    }

    /// <summary><c>JOBOBJECT_BASIC_ACCOUNTING_INFORMATION</c>.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 48)]
    private struct Accounting
    {
        [FieldOffset(40)]
        public uint ActiveProcesses;
    }
}
