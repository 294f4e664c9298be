using System.ComponentModel;
using Coordination.Contracts.V1;

namespace Coordination.Sagas.Runs;

/// <summary>The limits of a run, and the defaults for values that its plan omits. The sizes keep every message of a run below the message limit of 256 KB.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RunLimits
{
    /// <summary>Steps of one plan.</summary>
    public int MaxSteps { get; init; } = 100;

    /// <summary>Dependencies of all steps of one plan together.</summary>
    public int MaxDependencies { get; init; } = 1_000;

    /// <summary>Bytes of JSON of one step's input, the members taken from earlier outputs included.</summary>
    public int MaxInputBytes { get; init; } = 176 * 1024;

    /// <summary>Bytes of JSON of one compensation's input, not counting the step's output that is sent with it.</summary>
    public int MaxCompensationInputBytes { get; init; } = 32 * 1024;

    /// <summary>Bytes of JSON of a compensation's input and its step's output together: the capacity of the compensation command.</summary>
    public int MaxCompensationBytes { get; init; } = 252 * 1024;

    /// <summary>Bytes of JSON of one step's output.</summary>
    public int MaxOutputBytes { get; init; } = 192 * 1024;

    /// <summary>Bytes of JSON of all answers given to one step.</summary>
    public int MaxAnswerBytes { get; init; } = 64 * 1024;

    /// <summary>Bytes of JSON of all inputs written in one plan.</summary>
    public int MaxPlanInputBytes { get; init; } = 192 * 1024;

    /// <summary>Bytes of JSON a run keeps of its steps' outputs and of the answers given to them.</summary>
    public int MaxStoredBytes { get; init; } = 1024 * 1024;

    /// <summary>
    /// Bytes of outputs a terminal event carries. Outputs beyond it are left out of the event, the largest first; they stay readable in the run.
    /// </summary>
    public int MaxEventOutputBytes { get; init; } = 192 * 1024;

    /// <summary>Questions one step may ask before it counts as failed.</summary>
    public int MaxQuestions { get; init; } = 50;

    /// <summary>Replaces <see cref="MaxAnswerBytes"/> for a step whose answers are progress. It includes the questions' ids, as a command carries them.</summary>
    internal const int MaxAnswerBytesOfLongStep = 192 * 1024;

    /// <summary>The answers after which a step without a budget asks whether it may go on.</summary>
    internal const int AnswersPerPermission = 1_000;

    /// <summary>The working time after which it asks that.</summary>
    internal static readonly TimeSpan WorkPerPermission = TimeSpan.FromHours(24);

    /// <summary>The attempts of a step if neither its plan nor the host's settings name a number.</summary>
    internal const int StandardAttempts = 3;

    /// <summary>The depth below the root run to which steps may start child runs without approval.</summary>
    internal int MaxDepth { get; init; } = 3;

    /// <summary>The number of runs below the root run that steps may start without approval.</summary>
    internal int MaxDescendants { get; init; } = 50;

    /// <summary>The highest <see cref="MaxDepth"/> that a plan or an agent type can ask for.</summary>
    internal int DepthCeiling { get; init; } = AbsoluteMaxDepth;

    /// <summary>The highest <see cref="MaxDescendants"/> that a plan or an agent type can ask for.</summary>
    internal int DescendantsCeiling { get; init; } = AbsoluteMaxDescendants;

    /// <summary>The greatest depth below the root run that can be allowed in advance.</summary>
    internal const int AbsoluteMaxDepth = 15;

    /// <summary>The hard limit on runs below a root run.</summary>
    internal const int AbsoluteMaxDescendants = 1_000;

    public TimeSpan MaxDeadline { get; init; } = TimeSpan.FromDays(30);
    public TimeSpan DefaultDeadline { get; init; } = TimeSpan.FromDays(7);
    public TimeSpan DefaultTimeout { get; init; } = TimeSpan.FromMinutes(15);
    public RetryPolicy DefaultRetry { get; init; } =
        new()
        {
            MaxAttempts = StandardAttempts,
            BaseDelayMs = 200,
            MaxDelayMs = 20_000,
        };

    /// <summary>The tolerated outage of a service that agents call: the minimum delay before the last attempt of a step without a retry policy.</summary>
    public TimeSpan OutageAllowance { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// The queue time that is added to an attempt's timeout for external workers, which do not claim commands. The run abandons the attempt after both. A worker that
    /// claims a command enforces the timeout itself, and an unclaimed command waits.
    /// </summary>
    public TimeSpan QueueAllowance { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How often a run polls the state of an attempt without a result. A lost command or result is detected within this interval.</summary>
    internal TimeSpan PollInterval { get; init; } = TimeSpan.FromMinutes(4);

    /// <summary>How long a step or run may hold its locks if its plan names no limit.</summary>
    internal TimeSpan DefaultHold { get; init; } = TimeSpan.FromHours(1);

    /// <summary>How long a step may hold locks that other work waits for, before a worker has started it.</summary>
    internal TimeSpan LockStartLimit { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long a lock stays closed after a holder has ended in doubt, because its calls may still be on their way.</summary>
    internal TimeSpan LockDelay { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long compensation is retried after the run has ended.</summary>
    public TimeSpan UndoFor { get; init; } = TimeSpan.FromDays(1);

    /// <summary>How long running steps may take to stop when the run is cancelled or fails.</summary>
    public TimeSpan StopGrace { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long running steps may take to stop after the run's deadline.</summary>
    public TimeSpan ExpiredStopGrace { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>How long a run may still compensate after its deadline. Then it ends and lists the uncompensated steps.</summary>
    public TimeSpan ExpiredWindow { get; init; } = TimeSpan.FromSeconds(8);
}
