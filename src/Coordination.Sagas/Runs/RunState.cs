using System.Collections.Immutable;
using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;
using Coordination.Contracts.V1;
using Coordination.Sagas.Locks;

namespace Coordination.Sagas.Runs;

/// <summary>The status of a run.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum RunStatus
{
    Running,

    /// <summary>Cancellation was requested. Running steps get a grace period to stop.</summary>
    Cancelling,

    /// <summary>Failed, expired or cancelled. Running steps are stopped, then completed steps are compensated in reverse order.</summary>
    Compensating,

    /// <summary>Terminal: every step is done.</summary>
    Completed,

    /// <summary>Terminal: some steps are done and will not be compensated, and others are missing.</summary>
    Partial,

    /// <summary>Terminal.</summary>
    Failed,

    /// <summary>Terminal.</summary>
    Cancelled,

    /// <summary>Terminal: the deadline passed.</summary>
    Expired,
}

/// <summary>The status of a step.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum StepStatus
{
    /// <summary>Waits for its dependencies or its locks.</summary>
    Pending,

    /// <summary>Waits for a worker's result.</summary>
    Dispatched,

    /// <summary>Failed and waits for its next attempt.</summary>
    RetryWait,

    /// <summary>Asked a question and waits for the answer.</summary>
    InputWait,

    /// <summary>Waits for voters to decide.</summary>
    BallotWait,
    Done,
    Failed,

    /// <summary>Never started, because a dependency did not complete or the run ended.</summary>
    Skipped,

    /// <summary>Stopped.</summary>
    Cancelled,

    /// <summary>Waits for a worker to compensate it or, if it did not complete, to clean it up.</summary>
    Compensating,

    /// <summary>Its compensation waits for the next attempt or for its locks.</summary>
    CompensationWait,
    Compensated,
    CompensationFailed,
}

/// <summary>The immutable state of a run, on which its rules operate.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RunState
{
    public required Guid RunId { get; init; }
    public required RunPlan Plan { get; init; }

    /// <summary>Identifies the plan whatever its formatting (<see cref="Runs.PlanHash"/>).</summary>
    public required string PlanHash { get; init; }
    public required string Requester { get; init; }
    public RunStatus Status { get; init; } = RunStatus.Running;

    /// <summary>In the plan's order.</summary>
    public required ImmutableArray<StepState> Steps { get; init; }
    public required DateTimeOffset StartedAt { get; init; }
    public required DateTimeOffset DeadlineAt { get; init; }
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>Why the run does not complete; null while nothing is wrong.</summary>
    public string? Reason { get; init; }

    /// <summary>The step whose failure set <see cref="Reason"/>.</summary>
    public string? FailedStep { get; init; }

    /// <summary>Set as soon as the run begins to end early.</summary>
    public RunEnding? Ending { get; init; }

    /// <summary>The time up to which pauses are accounted for; null if the run was never paused and has no start time.</summary>
    internal DateTimeOffset? StoodUntil { get; init; }

    /// <summary>Null unless the plan has locks or the run is below a holder.</summary>
    [JsonInclude]
    internal RunLocks? Locks { get; init; }

    /// <summary>Whether it waits for, or holds, a place under a concurrency limit. A host of an earlier release drops the flag, and keeps the wait.</summary>
    internal bool HasJoinedQueue => Steps is [{ HasJoinedQueue: true }, ..] || Steps.Any(step => step.IsWaitingForPlace);

    /// <summary>Returns the run's requests for locks, waiting or granted.</summary>
    internal Dictionary<LockKey, LockHold> LockRequests()
    {
        var requests = Steps.Where(s => s.Locks is not null).ToDictionary(s => new LockKey(s.Id, s.Locks!.Undo), s => s.Locks!);
        if (Locks?.Hold is { } own)
            requests[LockKey.Run] = own;
        return requests;
    }

    /// <summary>Whether calls of a former holder may still be on their way.</summary>
    internal bool HasEndedInDoubt(LockKey holder) => holder == LockKey.Run ? Steps.Any(s => s.InDoubt) : this[holder.StepId].InDoubt;

    /// <summary>Whether a lock of the step, of the run or of a caller covers the step, so that its commands carry a fencing token.</summary>
    internal bool IsLocked(string stepId) => Locks is not null && (Locks.Hold ?? this[stepId].Locks) is not null;

    /// <summary>Number of history entries so far.</summary>
    public int HistoryCount { get; init; }

    [JsonIgnore]
    public bool IsTerminal => Status >= RunStatus.Completed;

    /// <summary>Whether step messages still have an effect: the run has not ended, or it is compensating after its end.</summary>
    [JsonIgnore]
    internal bool IsActive => !IsTerminal || Ending?.UndoUntil is not null;

    /// <summary>Whether the plan's pivot is done or a child run has passed its own. If so, nothing is compensated.</summary>
    [JsonIgnore]
    public bool PivotPassed =>
        Steps.Any(s => s.CalledPastPivot is true) || Plan.Steps.Any(s => s.Pivot is true && this[s.Id].Status == StepStatus.Done);

    /// <summary>Whether the completed steps stand: a pivot has been passed, or the run did not end early and only has clean-ups left.</summary>
    internal bool KeepsResults => Ending is { OnlyCleansUp: true, Outcome: RunStatus.Completed or RunStatus.Partial } || PivotPassed;

    /// <summary>Returns the plan of a step's compensation or clean-up; null if it has neither.</summary>
    internal CompensationPlan? CompensationOf(string stepId) =>
        this[stepId] is { CleanUp: not null } step
            ? new CompensationPlan { AgentType = step.AgentType }
            : Plan.Steps.First(planned => planned.Id == stepId).Compensation;

    /// <summary>Whether the pivot's outcome is unknown. Compensating could be as wrong as continuing, so a person decides.</summary>
    [JsonIgnore]
    internal bool IsPivotInDoubt =>
        Plan.Steps.Any(s => s.Pivot is true && this[s.Id].HasOwnDoubt) || Called.Any(one => one.Pivot == PivotState.InDoubt);

    /// <summary>The child runs that are compensated with this run.</summary>
    [JsonIgnore]
    internal ImmutableArray<ChildState> Called => Ending?.Called ?? [];

    /// <summary>
    /// Returns the deadline of a compensation attempt. The run still waits for the attempt after its end, so the command must stay valid for a worker
    /// that returns late. With an attempt in flight, a run ends only after its deadline, and an outage may have delayed that timer until now.
    /// </summary>
    internal DateTimeOffset LatestUndo(RunLimits limits, DateTimeOffset sentAt) =>
        Ending?.UndoUntil ?? (DeadlineAt > sentAt ? DeadlineAt : sentAt) + limits.UndoFor;

    public StepState this[string id] => Find(id) ?? throw new KeyNotFoundException($"The plan has no step '{id}'.");

    public StepState? Find(string id)
    {
        foreach (var step in Steps)
        {
            if (step.Id == id)
                return step;
        }
        return null;
    }
}

/// <summary>The state of a run that is ending early.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RunEnding
{
    /// <summary>The terminal status it is heading for.</summary>
    public required RunStatus Outcome { get; init; }
    public string? RequestedBy { get; init; }

    /// <summary>When steps that have not stopped by themselves are given up.</summary>
    public required DateTimeOffset StopBy { get; init; }

    /// <summary>The hard end of the run. It is set once the deadline has passed.</summary>
    public DateTimeOffset? WindowEndsAt { get; init; }

    /// <summary>When compensation is abandoned. It is set while the run compensates after its end.</summary>
    public DateTimeOffset? UndoUntil { get; init; }

    /// <summary>Whether the run continues only its clean-ups after its end, and compensates nothing.</summary>
    [JsonInclude]
    internal bool? OnlyCleansUp { get; init; }

    /// <summary>The child runs that existed when compensation began; null until they are loaded.</summary>
    [JsonInclude]
    internal ImmutableArray<ChildState>? Called { get; init; }

    /// <summary>When the run next polls its child runs at the latest; null while it waits for none.</summary>
    [JsonInclude]
    internal DateTimeOffset? LookAt { get; init; }

    /// <summary>This run's compensation state, which its parent reads. Null in runs of earlier releases.</summary>
    [JsonInclude]
    internal CompensationState? Standing { get; init; }

    /// <summary>This run's pivot state, which its parent reads. Null if the pivot is still ahead.</summary>
    [JsonInclude]
    internal PivotState? Pivot { get; init; }
}

/// <summary>One step of a run.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StepState
{
    public required string Id { get; init; }

    /// <summary>The agent type that executes the step.</summary>
    public required string AgentType { get; init; }
    public StepStatus Status { get; init; }

    /// <summary>What it waits for, for a person to read; null when it waits for nothing.</summary>
    public string? WaitingOn =>
        Status switch
        {
            // RunClient takes the question from it.
            _ when Status == StepStatus.InputWait || Question is not null => $"an answer to '{QuestionId}': {Question?.Question}",
            _ when Wait is { } wait => wait.For,
            StepStatus.Pending => "earlier steps",
            StepStatus.Dispatched => $"agent {AgentType}",
            StepStatus.RetryWait => "the next attempt",
            StepStatus.BallotWait => $"ballot {BallotId}",
            StepStatus.Compensating => CleanUp is null ? "being undone" : "its clean-up",
            StepStatus.CompensationWait => CleanUp is null ? "the next attempt to undo it" : "the next attempt of its clean-up",
            _ => null,
        };

    /// <summary>Counts every command sent for this step, including compensations, so that the number identifies one attempt. It is 0 before the first dispatch.</summary>
    public int Attempt { get; init; }

    /// <summary>The contract to dispatch under, if the plan names none and an agent with another contract could not read the input. Once a step with a compensation is done, the contract that executed it.</summary>
    public string? Contract { get; init; }

    /// <summary>Contracts whose agents could not read the input.</summary>
    public ImmutableArray<string>? Unread { get; init; }

    /// <summary>Failed attempts of the step or, once compensation has begun, of its compensation.</summary>
    public int Failures { get; init; }

    /// <summary>Questions asked so far.</summary>
    public int Questions { get; init; }

    /// <summary>The agent's output. It is stored apart from the step's state, because agents can return arbitrary content.</summary>
    [JsonIgnore]
    public JsonElement? Output { get; init; }

    /// <summary>Bytes kept of output and answers.</summary>
    public int StoredBytes { get; init; }

    /// <summary>Position in the order of completion, from 1.</summary>
    public int? CompletedAs { get; init; }

    /// <summary>The open question.</summary>
    [JsonIgnore]
    public InputRequired? Question { get; init; }
    public string? QuestionId => Question?.QuestionId;

    [JsonIgnore]
    public ImmutableSortedDictionary<string, JsonElement>? Answers { get; init; }

    /// <summary>The text of each answered question by its id, for the transcript. Of a long question, this is the preview.</summary>
    internal ImmutableSortedDictionary<string, string>? QuestionTexts { get; init; }

    /// <summary>Ballots opened for it so far.</summary>
    public int Ballots { get; init; }

    /// <summary>The id of the latest ballot.</summary>
    public Guid? BallotId { get; init; }

    /// <summary>The hash of that ballot's opening request. A decision for a different request is ignored.</summary>
    public string? BallotHash { get; init; }

    /// <summary>The ballot decision that authorized the step or chose its output, if any.</summary>
    public StepDecision? Decision { get; init; }

    /// <summary>What the agent reported as missing from its output; null if the output is complete.</summary>
    public ImmutableArray<string>? Missing { get; init; }

    /// <summary>Reason code of the last failure, or why it was skipped or stopped.</summary>
    public string? Reason { get; init; }
    public string? Detail { get; init; }
    public string? IncidentId { get; init; }

    /// <summary>Whether an attempt ended without a usable result, so that its external effects are unknown.</summary>
    public bool InDoubt { get; init; }

    /// <summary>When it was first sent to a worker.</summary>
    public DateTimeOffset? StartedAt { get; init; }
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>When the current wait times out.</summary>
    public DateTimeOffset? WaitEndsAt { get; init; }

    /// <summary>In a run with locks, when the open question itself expires. <see cref="WaitEndsAt"/> may be an earlier hold limit.</summary>
    [JsonInclude]
    internal DateTimeOffset? QuestionEndsAt { get; init; }

    /// <summary>When the step resumes although its question has no answer.</summary>
    [JsonInclude]
    internal DateTimeOffset? ResumesAt { get; init; }

    /// <summary>When the open question was first asked. The attempts that repeat it, such as the replays of a held step, keep this time.</summary>
    [JsonInclude]
    internal DateTimeOffset? AskedAt { get; init; }

    /// <summary>The question that was open when the current attempt was dispatched.</summary>
    [JsonInclude]
    internal CarriedQuestion? Carried { get; init; }

    /// <summary>How often a diverging replay has held the step. These questions do not count in <see cref="Questions"/>.</summary>
    [JsonInclude]
    internal int? ReplayHolds { get; init; }

    /// <summary>Null until a worker has reported that the step's progress counts.</summary>
    [JsonInclude]
    internal StepHeadway? Headway { get; init; }

    /// <summary>The pause that holds of this step, or of steps in its child runs, have caused.</summary>
    [JsonInclude]
    internal ReplayPause? ReplayPause { get; init; }

    /// <summary>When the step last resumed after a budget had held it.</summary>
    [JsonInclude]
    internal DateTimeOffset? BudgetHeldUntil { get; init; }

    /// <summary>When the run polls its ballot request, or an attempt that has been suspended. In runs of earlier releases it applies to all commands.</summary>
    public DateTimeOffset? LookAt { get; init; }

    /// <summary>When the run polls the current command at the latest. It stays set after the step ends, until the next poll.</summary>
    public DateTimeOffset? LookBy { get; init; }

    /// <summary>When the current attempt was sent.</summary>
    public DateTimeOffset? SentAt { get; init; }

    /// <summary>The time that its attempts spent in transit and in queues, in milliseconds.</summary>
    public long? WaitedMs { get; init; }

    /// <summary>The time that its attempts spent in workers, in milliseconds.</summary>
    public long? WorkedMs { get; init; }

    /// <summary>Why the current attempt is suspended; null if it is queued or running.</summary>
    [JsonInclude]
    internal Suspended? Wait { get; init; }

    [JsonInclude]
    internal int? Suspensions { get; init; }

    /// <summary>The duration of its finished suspensions, in milliseconds.</summary>
    [JsonInclude]
    internal long? SuspendedMs { get; init; }

    /// <summary>The time up to which the three totals account for the step.</summary>
    [JsonInclude]
    internal DateTimeOffset? AccountedUntil { get; init; }

    /// <summary>Whether a child run of this step has passed its pivot, which also counts as this run's pivot.</summary>
    [JsonInclude]
    internal bool? CalledPastPivot { get; init; }

    /// <summary>The run that executed the step, if this run only reuses its result. This run never compensates such a step.</summary>
    [JsonInclude]
    internal Guid? ReusedFrom { get; init; }

    /// <summary>Set in every step of a run that continues a failed one. A trigger keeps an older host from dropping it.</summary>
    [JsonInclude]
    internal StepContinuation? Continuation { get; init; }

    /// <summary>The root that the step's agent sees, if a continuation has taken that run's place.</summary>
    [JsonInclude]
    internal Guid? OriginalRootId { get; init; }

    /// <summary>Whether the reused output was replaced by a correction.</summary>
    [JsonInclude]
    internal bool? IsCorrected { get; init; }

    /// <summary>The sequence number of the newest progress report of this attempt.</summary>
    [JsonInclude]
    internal long? ProgressSequence { get; init; }

    /// <summary>The locks that the step or its compensation holds or waits for.</summary>
    [JsonInclude]
    internal LockHold? Locks { get; init; }

    /// <summary>Its shared records as they were at the grant. They are stored apart from the step's state, like its output.</summary>
    [JsonIgnore]
    internal IReadOnlyDictionary<string, RecordValue>? Records { get; init; }

    /// <summary>How often it has released its locks because no worker started it.</summary>
    [JsonInclude]
    internal int? LockMisses { get; init; }

    /// <summary>Null unless the step has ended without a result, may have acted, and has a clean-up.</summary>
    [JsonInclude]
    internal StepCleanUp? CleanUp { get; init; }

    /// <summary>Its last attempt before an operator requested its compensation or its clean-up again.</summary>
    [JsonInclude]
    internal int? UndoRequestedAfter { get; init; }

    /// <summary>Whether its effects were reversed outside the run.</summary>
    [JsonInclude]
    internal bool? IsReversed { get; init; }

    /// <summary>Whether it waits for its run's slots under the admission limits.</summary>
    [JsonInclude]
    internal bool? AwaitsAdmission { get; init; }

    /// <summary>In a run's first step: whether the run has joined the queue of a concurrency limit, which it must leave at its end.</summary>
    [JsonInclude]
    internal bool? HasJoinedQueue { get; init; }

    internal bool IsCleanUpDue => CleanUp?.Stage == CleanUpStage.Due;

    /// <summary>Whether it has a clean-up that has not completed.</summary>
    internal bool LacksCleanUp => CleanUp is { Stage: not CleanUpStage.Completed };

    /// <summary>Whether its clean-up continues without an operator.</summary>
    internal bool AwaitsCleanUp => CleanUp?.Stage is CleanUpStage.Due or CleanUpStage.Started && Status != StepStatus.CompensationFailed;

    /// <summary>Whether it is in doubt apart from its clean-up.</summary>
    internal bool HasOwnDoubt => CleanUp?.InDoubt ?? InDoubt;

    /// <summary>Returns the step with the failure of its latest attempt. A clean-up's failure does not replace the step's own.</summary>
    internal StepState WithFailure(string reason, string? detail, string? incidentId) =>
        this with
        {
            Reason = CleanUp is null ? reason : CleanUp.Reason,
            Detail = CleanUp is null ? detail : StepCleanUp.DetailAfter(CleanUp.Detail, reason, detail),
            IncidentId = incidentId ?? CleanUp?.IncidentId,
        };

    /// <summary>Whether it waits for its own locks or those of its run, or for the start time before it asks for them.</summary>
    internal bool IsWaitingForLocks => Wait is not null && Status is StepStatus.Pending or StepStatus.CompensationWait;

    /// <summary>The run's start time, while the step waits for it.</summary>
    internal DateTimeOffset? StartsAt => Status == StepStatus.Pending && Wait?.Reason == WaitReason.StartTime ? Wait.Until : null;

    /// <summary>Whether it waits for its run's places under the concurrency limits.</summary>
    internal bool IsWaitingForPlace => Status == StepStatus.Pending && Wait?.Reason == WaitReason.ConcurrencyLimit;

    /// <summary>Whether the step has done nothing under its locks yet, so that it can release them. A continued step has worked under them before.</summary>
    internal bool IsOnFirstLockedAttempt =>
        Locks is { GrantedAt: not null } hold && hold.FirstAttempt == Attempt && (hold.Undo || Continuation is not { AfterAttempt: > 0 });

    /// <summary>Returns the time from which the current attempt is withdrawn if no worker has started it; null if it never is.</summary>
    internal DateTimeOffset? StartLimit(RunLimits limits) =>
        IsOnFirstLockedAttempt ? SentAt + Backoff.After(LockMisses ?? 0, limits.LockStartLimit, TimeSpan.FromDays(1)) : null;

    /// <summary>Last reported progress, 0 to 100.</summary>
    public int? Percent { get; init; }

    /// <summary>Last reported note.</summary>
    public string? Note { get; init; }
}

/// <summary>The suspension of an attempt, as its worker has reported it.</summary>
/// <param name="Reason">One of <see cref="WaitReason"/>.</param>
/// <param name="For">Completes "The step waits for".</param>
/// <param name="Since">When the host learned of it.</param>
/// <param name="Until">When it ends by itself; null if that is unknown.</param>
internal sealed record Suspended(string Reason, string For, DateTimeOffset Since, DateTimeOffset? Until);

/// <summary>A question that stays open while its step runs, and when it expires.</summary>
internal sealed record CarriedQuestion(string Id, DateTimeOffset EndsAt);
