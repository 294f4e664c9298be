using System.Text.Json;

namespace Coordination.Workers;

/// <summary>What <see cref="StepScheduler"/> needs from the attempt around it.</summary>
internal sealed record SchedulerSettings
{
    /// <summary>Appends entries to the recorded history before its replay begins.</summary>
    public Action<StepHistory, Action<HistoryEntry>>? Amend { get; init; }

    public required ReplaySettings Replay { get; init; }
    public required Suspension Suspension { get; init; }
    public required StepCommand Command { get; init; }
    public required IReadOnlyDictionary<string, JsonElement> Answers { get; init; }
    public required TimeProvider Time { get; init; }

    /// <summary>The database clock.</summary>
    public required Func<DateTimeOffset> Now { get; init; }

    /// <summary>When the scheduler stops waiting for a replay, so that the step is held before its attempt times out.</summary>
    public required DateTimeOffset? WaitEndsAt { get; set; }
    public required CancellationToken Stop { get; init; }

    /// <summary>Makes the replay of a scope, by the step's policy.</summary>
    public required Func<StepScheduler, string?, ScopeReplay> ReplayOf { get; init; }

    /// <summary>Whether a held step pauses the deadlines of its run.</summary>
    public required bool HoldPausesLimits { get; init; }

    /// <inheritdoc cref="SessionSettings.BuildNote"/>
    public string BuildNote { get; init; } = "";

    /// <inheritdoc cref="AgentOptions.KeepModelAnswers"/>
    public bool KeepsModelAnswers { get; init; }

    /// <summary>Null unless the step's defaults record the outlines of prompts.</summary>
    public RecordedResults? ResultsForPrompts { get; init; }

    /// <inheritdoc cref="AgentContext.StartedAt"/>
    public DateTimeOffset StartedAt { get; init; }

    /// <summary>Set while replays are checked: takes the signal of a suspension, which the code then does not get.</summary>
    public Action<Exception>? Keep { get; init; }

    /// <summary>Set while replays are checked: hears that the code has long awaited something else, such as a lock that a kept execution holds. Returns whether any is kept.</summary>
    public Func<bool>? Blocked { get; init; }

    public bool LogEffectValues { get; init; }

    /// <summary>Logs a difference with which the step goes on, and marks the run.</summary>
    public required Action<string> ReportDivergence { get; init; }

    /// <summary>Logs a problem once, and marks the run.</summary>
    public required Action<string> Warn { get; init; }

    /// <summary>Logs a problem that a correct program can also cause, and marks the run. Under strict checks it throws.</summary>
    public required Action<CheckProblem> WarnOrRefuse { get; init; }

    /// <inheritdoc cref="ReleaseDefaults.SortsSets"/>
    public bool SortsSets { get; init; }

    /// <summary>False for an effect that is known not to have happened.</summary>
    public required Func<Request, bool> MayHaveActed { get; init; }

    /// <summary>Whether an export is replayed. Nothing is held then, because the recording itself reports the difference.</summary>
    public required bool IsOffline { get; init; }

    /// <summary>Whether the agent has neither handled the failure nor declared what is missing.</summary>
    public required Func<EffectFailure, bool> IsUndeclared { get; init; }

    /// <summary>Called when the agent acts after it has seen a failure. The flag is true if that act is not in the history yet.</summary>
    public Action<EffectFailure, bool>? FellBack { get; init; }

    /// <inheritdoc cref="ReleaseDefaults.KeepsFollowedFailures"/>
    public bool KeepsFollowedFailures { get; init; }

    /// <summary>Whether <see cref="RaceLosers"/> watches the step's calls.</summary>
    public bool WatchesRaces { get; init; }

    /// <inheritdoc cref="SessionSettings.AwaitedQuestion"/>
    public string? AwaitedQuestion { get; init; }

    /// <summary>Whether a <see cref="RequestMatcher.SkippedQuestion"/> holds the step.</summary>
    public bool HoldsSkippedQuestions { get; init; }

    /// <inheritdoc cref="ReleaseDefaults.OmitsReplayedLogsInDotNet"/>
    public bool OmitsReplayedLogs { get; init; }

    /// <summary>The session's record of unrecorded work, which the observers of the process find through the calling flow.</summary>
    public object? Unrecorded { get; init; }

    /// <summary>Returns the recorded arguments of an effect, if the journal has them.</summary>
    public required Func<Request, byte[]?> ArgumentsOf { get; init; }

    /// <summary>Whether a request for a message has taken one.</summary>
    public required Func<Request, bool> HasMessage { get; init; }

    /// <summary>Null if the whole history is loaded.</summary>
    public PastSettings? Past { get; init; }
}

/// <summary>How the scheduler deals with the iterations that are not loaded.</summary>
/// <param name="Dropped">Those iterations.</param>
/// <param name="WholeHistory">Recalls all entries that the execution has found.</param>
/// <param name="Recalled">Is told the requests that were not loaded, once they are.</param>
/// <param name="ReplayWithPast">Suspends the step, so that it replays them.</param>
internal sealed record PastSettings(
    DroppedPast Dropped,
    Func<IEnumerable<HistoryEntry>> WholeHistory,
    Action<List<RequestState>> Recalled,
    Action ReplayWithPast
);

/// <summary>The times of a replay. They decide when a step is suspended or held, and never whether it may act.</summary>
internal sealed record ReplaySettings
{
    /// <summary>How long a replay may be quiet without making the next recorded request, in addition to twice that request's recorded lag.</summary>
    public TimeSpan MaxWait { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Returns how long a waiting step must be quiet before it is suspended, given the <see cref="StepHistory.Progress"/> with which it resumed.</summary>
    public Func<int, TimeSpan> QuietTime { get; init; } = _ => QuietTimes.Shortest;

    /// <summary>Hears that a suspended execution made a call after this much quiet, at this progress. Returns whether the step resumes at once.</summary>
    public Func<int, TimeSpan, bool> LateCall { get; init; } = (_, _) => false;

    /// <summary>Whether the run retries the step after this error.</summary>
    public Func<Exception, bool> IsTransient { get; init; } = _ => false;

    /// <summary>Whether the worker could start another step of the agent.</summary>
    public Func<bool> HasFreeSlot { get; init; } = () => true;

    /// <summary>When the host sent the command, which is the time of the answer that it brings.</summary>
    public DateTimeOffset? SentAt { get; init; }

    /// <summary>Set in a test: advances the clock instead of suspending the step.</summary>
    public Action<DateTimeOffset>? SkipTo { get; init; }

    /// <summary>Set in a test: when the next message of a name arrives, at the latest by the given time.</summary>
    public Func<string, DateTimeOffset, DateTimeOffset>? ArrivalOf { get; init; }
}
