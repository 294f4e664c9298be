using System.Text.Json;
using Microsoft.Extensions.Logging;

namespace Coordination.Workers;

/// <summary>The attempt's and the process's settings for an effect session.</summary>
internal sealed record SessionSettings
{
    public required StepCommand Command { get; init; }
    public required string AgentType { get; init; }
    public required string Tenant { get; init; }

    /// <summary>The version of the agent's logic that writes the journal.</summary>
    public required string Definition { get; init; }

    /// <summary>Older definitions whose steps this one can complete.</summary>
    public IReadOnlyCollection<string> ContinuesFrom { get; init; } = [];

    /// <summary>The defaults of a step that begins in this attempt. Any other step keeps its own: read <see cref="EffectSession.Defaults"/>.</summary>
    public ReleaseDefaults DefaultsOfNewStep { get; init; } = ReleaseDefaults.Original;

    /// <inheritdoc cref="AgentRegistration.KnownDefaults"/>
    public IReadOnlyList<ReleaseDefaults> KnownDefaults { get; init; } = ReleaseDefaults.All;
    public required long Epoch { get; init; }
    public required string Worker { get; init; }

    /// <inheritdoc cref="ProgramBuild.Name"/>
    public string? Build { get; init; }

    /// <summary>A sentence for a hold, with a space at its end; empty if the build is unknown.</summary>
    public string BuildNote => Build is null ? "" : $"The worker runs the build {Build}. ";

    /// <summary>By the database clock.</summary>
    public DateTimeOffset? Deadline { get; init; }

    /// <summary>Returns the pause duration: how long stops have paused the attempt, which extends its deadline.</summary>
    public Func<Task<TimeSpan>> PauseDurationAsync { get; init; } = () => Task.FromResult(TimeSpan.Zero);

    /// <summary>When the run expires; null if that is unknown.</summary>
    public DateTimeOffset? RunDeadline { get; init; }

    /// <summary>The earliest hold limit of the locks that cover the step, as it was when the command was sent; null if none does.</summary>
    public DateTimeOffset? LocksEndAt { get; init; }

    /// <summary>The deadline is the run's, not only this attempt's.</summary>
    public bool DeadlineIsOfRun { get; init; }

    /// <summary>How long a target may be unavailable before its calls count as failed.</summary>
    public TimeSpan OutageAllowance { get; init; }

    /// <inheritdoc cref="WorkerOptions.WaitForAccountRepair"/>
    public bool WaitForAccountRepair { get; init; }

    /// <summary>Whether the attempt holds a worker's slot, which other attempts may be waiting for.</summary>
    public bool HasSlot { get; init; }

    /// <summary>How long the attempt may wait for a message in its slot before it is suspended.</summary>
    public Func<TimeSpan> WaitInPlace { get; init; } = () => TimeSpan.Zero;

    /// <summary>When half of the step's timeout has passed, by the database clock; null in a test.</summary>
    public DateTimeOffset? HalfOfTimeout { get; init; }

    /// <summary>When this execution uses up the step's working time; null if nothing limits that, or if it was used up before.</summary>
    public DateTimeOffset? WorkEndsAt { get; init; }

    /// <summary>Whether the attempt has lost more than half of the workers that it may lose.</summary>
    public bool HasManyCrashes { get; init; }

    /// <summary>Returns whether the step must ask if it may go on; null if it need not.</summary>
    public Func<CancellationToken, Task<bool>>? NeedsPermissionAsync { get; init; }

    /// <summary>Chooses the step's replay policy, once its journal has been read.</summary>
    public Func<EffectSession, ReplayPolicy> Policy { get; init; } = session => new ReplayPolicy(session);

    /// <inheritdoc cref="AgentOptions.KeepModelAnswers"/>
    public bool KeepModelAnswers { get; init; }

    /// <inheritdoc cref="AgentOptions.ResponseFormatWithTools"/>
    public bool ResponseFormatWithTools { get; init; }

    /// <summary>The tools that a contained agent exempts; null if the agent is not contained.</summary>
    public IReadOnlyCollection<string>? UnguardedTools { get; init; }

    /// <inheritdoc cref="AgentOptions.IsPureTool"/>
    public Func<string, bool> IsPureTool { get; init; } = _ => false;

    /// <summary>Whether <see cref="EffectSession.WarnOrRefuse"/> refuses; null if the step's defaults decide.</summary>
    public bool? StrictChecks { get; init; }

    /// <summary>Makes the settings for a step with a history.</summary>
    public Func<ReplaySettings> Replay { get; init; } = () => new();

    /// <summary>Stops the attempt.</summary>
    public CancellationToken Stop { get; init; }

    /// <summary>Ends the effects that may finish after <see cref="Stop"/>; null if none may.</summary>
    public CancellationToken? Abort { get; init; }

    /// <summary>Why <see cref="Stop"/> has fired.</summary>
    public Func<StopCause> StopCause { get; init; } = () => Workers.StopCause.None;

    /// <summary>Whether the journal stores prompts.</summary>
    public bool KeepPrompts { get; init; }

    /// <inheritdoc cref="AgentOptions.TraceContent"/>
    public bool TraceContent { get; init; }

    public bool LogEffectValues { get; init; }

    /// <summary>Tokens the run may spend; null without a limit.</summary>
    public long? TokenBudget { get; init; }
    public required IReadOnlyDictionary<string, JsonElement> Answers { get; init; }

    /// <summary>The last gates, which hold something that is shared with other attempts. Nothing waits between them and the intent.</summary>
    public IReadOnlyList<ICallGate> Gates { get; init; } = [];

    /// <summary>The agent's contract, if the command executes a step and the agent has a clean-up.</summary>
    public string? CleanedUpBy { get; init; }

    /// <summary>Whether the agent has an <see cref="UndoList"/>. No call of it is the fallback of another one.</summary>
    public bool UndoesEffects { get; init; }

    /// <summary>Loads the journal of the step that a clean-up or a compensation belongs to.</summary>
    public Func<CancellationToken, Task<IReadOnlyList<JournalRecord>>>? LoadStepJournal { get; init; }

    /// <summary>Set while a test replays an exported step.</summary>
    public IOfflineReplay? Offline { get; init; }

    /// <summary>Set while a check predicts what a worker does with an exported step. It returns what to throw in place of a call or a probe.</summary>
    public Func<EffectIntent, Exception>? InPlaceOfCall { get; init; }

    /// <summary>In a deployment check, the step's open question. A worker replays the step only once it is answered, so leaving it out is judged as it will be then.</summary>
    public string? AwaitedQuestion { get; init; }

    /// <summary>Set while replays are checked, in a test or under <c>dev</c>: unwinds the kept executions, which may hold a lock.</summary>
    public Func<bool>? ReleaseKept { get; init; }

    /// <summary>How many requests lie between two <see cref="PastIndex"/> records at least; null if the step neither writes nor obeys one.</summary>
    public int? MinRequestsPerIndex { get; init; }

    /// <summary>Whether a test suspends the step before each call that follows a new result.</summary>
    public bool SuspendsAtEveryCall { get; init; }

    /// <summary>Null in a test, where no backend limits calls.</summary>
    public BackendAccess? Backends { get; init; }

    /// <summary>Null in a test, which has neither a price list nor budgets.</summary>
    public IStepBudget? Spending { get; init; }
    public required IRetryBudgets Budgets { get; init; }
    public required CallTimes Times { get; init; }
    public required WorkerMetrics Metrics { get; init; }
    public required TimeProvider Time { get; init; }
    public required Func<double> Jitter { get; init; }
    public required ILogger Logger { get; init; }

    /// <summary>Returns the backoff of a vote after so many failures; null for any other command.</summary>
    public TimeSpan? VoteBackoff(int failures, int calls, DateTimeOffset now) =>
        Command is VoteCommand && Deadline is { } end
            ? RetryDelays.OfVote(failures, calls, TimeSpan.FromMilliseconds(Command.TimeoutMs), end - now, Jitter())
            : null;

    /// <summary>Identifies an effect in a text that may reach a log.</summary>
    public string LoggedScopeOf(EffectIntent intent) => LogEffectValues ? intent.ScopeText : $"key {intent.Key}";
}

/// <summary>Adds details from a call's result to its outcome, such as tokens, model and cost.</summary>
internal sealed record CallNotes<T>(Func<T, JournalRecord, JournalRecord> Note);
