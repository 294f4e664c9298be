using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;

namespace Coordination.Persistence;

/// <summary>
/// Lets the fault suite kill, freeze or disconnect this process at an exact point in the code. A disabled failpoint costs one check of a
/// constant. <see cref="FailpointPlan"/> describes how failpoints are enabled, which the environment Production refuses.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Failpoint
{
    /// <summary>Names a file to which the line <c>point count action process</c> is appended before each fault is injected.</summary>
    private const string LogVariable = "COORD_FAILPOINT_LOG";

    private static readonly FailpointPlan Plan = FailpointPlan.Read(Environment.GetEnvironmentVariable);

    // Static and readonly, so that the JIT treats it as a constant in hot code.
    private static readonly bool On = Plan.Faults.Count > 0;
    private static readonly int[] Passed = new int[Plan.Faults.Count];
    private static readonly List<(FailpointCut What, Action Close)> Cuts = [];

    private static readonly string? Bug = Plan.Bug;

    /// <summary>Whether any fault is planned in this process.</summary>
    public static bool IsOn => On;

    /// <summary>Marks that the process has reached one of the <see cref="Failpoints"/>, and injects any fault planned there.</summary>
    public static void Hit(string point)
    {
        if (On)
        {
            Pass(point);
        }
    }

    /// <summary>Checks whether one of the <see cref="PlantedBugs"/> is enabled in this process. Always false in the packages.</summary>
    public static bool IsBroken(string bug) => Bug is not null && string.Equals(Bug, bug, StringComparison.Ordinal);

    /// <summary>Registers the action that closes this process's connections when a fault requires it.</summary>
    public static void OnCut(FailpointCut what, Action close)
    {
        if (!On)
        {
            // The action would never be called, and storing it would leak memory.
            return;
        }

        lock (Cuts)
        {
            Cuts.Add((what, close));
        }
    }

    /// <summary>Fails the startup of a process that enables failpoints in production or names unknown ones.</summary>
    internal static void RefuseInProduction()
    {
        if (Plan.Refusal is { } refusal)
        {
            throw new InvalidOperationException(refusal);
        }
    }

    private static void Pass(string point)
    {
        for (var i = 0; i < Plan.Faults.Count; i++)
        {
            var fault = Plan.Faults[i];
            if (fault.Point == point && Interlocked.Increment(ref Passed[i]) == fault.Count)
            {
                CarryOut(fault);
            }
        }
    }

    private static void CarryOut(PlannedFault fault)
    {
        if (Environment.GetEnvironmentVariable(LogVariable) is { Length: > 0 } log)
        {
            File.AppendAllText(log, $"{fault.Point} {fault.Count} {fault.Action} {Environment.ProcessId}\n");
        }

        switch (fault.Action)
        {
            case FailpointAction.Kill:
                using (var self = Process.GetCurrentProcess())
                {
                    self.Kill();
                }

                break;
            case FailpointAction.Pause:
                Freeze(fault.Pause);
                break;
            case FailpointAction.Throw:
                throw new FailpointException(fault.Point);
            case FailpointAction.CutDatabase:
                Cut(FailpointCut.Database);
                break;
            case FailpointAction.CutBroker:
                Cut(FailpointCut.Broker);
                break;
        }
    }

    /// <summary>Uses a child process, because a stopped process cannot resume itself. The thread at the failpoint continues last.</summary>
    private static void Freeze(TimeSpan pause)
    {
        var self = Environment.ProcessId.ToString(CultureInfo.InvariantCulture);
        var seconds = pause.TotalSeconds.ToString(CultureInfo.InvariantCulture);
        using var child = Process.Start("/bin/sh", ["-c", $"kill -STOP {self}; sleep {seconds}; kill -CONT {self}"]);
        child.WaitForExit();
    }

    private static void Cut(FailpointCut what)
    {
        List<Action> closing;
        lock (Cuts)
        {
            closing = [.. Cuts.Where(cut => cut.What == what).Select(cut => cut.Close)];
        }

        closing.ForEach(close => close());
    }
}

/// <summary>Which connections of a process a fault closes.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum FailpointCut
{
    /// <summary>The database connections.</summary>
    Database,

    /// <summary>The broker connections.</summary>
    Broker,
}

/// <summary>Thrown by the <c>throw</c> fault, to simulate an unexpected exception.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class FailpointException(string point) : Exception($"Failpoint {point} was asked to throw.");
