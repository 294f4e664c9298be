using System.ComponentModel;

namespace Coordination.Contracts.V1;

/// <summary>Describes why an attempt is suspended.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StepWait
{
    /// <summary>The largest duration in a report, 400 days in milliseconds.</summary>
    public const long MaxMs = 400L * 24 * 60 * 60 * 1_000;

    /// <summary>One of <see cref="WaitReason"/>, up to 32 characters. A host shows any other as <c>suspended</c>.</summary>
    public required string Reason { get; init; }

    /// <summary>A description of up to 500 characters that completes the sentence "The step waits for".</summary>
    public required string For { get; init; }

    /// <summary>The milliseconds until the wait ends by itself. Absent if unknown.</summary>
    public long? RemainingMs { get; init; }

    /// <summary>Milliseconds that the worker spent on the attempt since it started or last resumed it.</summary>
    public required long WorkedMs { get; init; }
}

/// <summary>The reasons for which a step is suspended.</summary>
public static class WaitReason
{
    /// <summary>A call is waiting for its retry delay.</summary>
    public const string Backoff = "backoff";

    /// <summary>A child run has not ended.</summary>
    public const string ChildRuns = "child-runs";

    /// <summary>An operator's stop blocks the next call.</summary>
    public const string Paused = "paused";

    /// <summary>The step needs another contract or definition than this worker has.</summary>
    public const string NoCompatibleWorker = "no-compatible-worker";

    /// <summary>The agent is sleeping.</summary>
    public const string Sleep = "sleep";

    /// <summary>A budget is exhausted.</summary>
    public const string Budget = "budget";

    /// <summary>A backend is at its limit or paused, or its circuit breaker is open.</summary>
    public const string Backend = "backend";

    /// <summary>Another step or run holds a lock. The host reports this reason itself, before it sends the command.</summary>
    public const string Lock = "lock";

    /// <summary>The agent waits for a message to its run.</summary>
    public const string Message = "message";

    /// <summary>The run's start time is in the future. The host reports this reason itself, before it sends the command.</summary>
    public const string StartTime = "start-time";

    /// <summary>The run is queued under an admission limit on runs at once. The host reports this reason itself, before it sends the command.</summary>
    public const string ConcurrencyLimit = "concurrency-limit";

    /// <summary>Any other reason.</summary>
    public const string Other = "suspended";

    /// <summary>All reasons that this release knows.</summary>
    public static IReadOnlyList<string> All { get; } =
    [Backoff, ChildRuns, Paused, NoCompatibleWorker, Sleep, Budget, Backend, Lock, Message, StartTime, ConcurrencyLimit, Other];
}
