using System.Collections.Immutable;
using System.ComponentModel;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Sagas.Locks;
using Coordination.Workers;

namespace Coordination.Sagas.Runs;

/// <summary>An action of a decision. Actions are executed in order, in the transaction that stores the new state.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record RunAction
{
    private RunAction() { }

    /// <summary>Send one attempt of a step to its agent type.</summary>
    public sealed record Dispatch(
        string StepId,
        int Attempt,
        JsonElement Input,
        TimeSpan Timeout,
        IReadOnlyDictionary<string, JsonElement>? Answers,
        StepDecision? Decision = null
    ) : RunAction
    {
        /// <summary>Parts of the input that are too large for its message, by their hashes.</summary>
        internal IReadOnlyDictionary<string, byte[]> Bodies { get; init; } = ImmutableDictionary<string, byte[]>.Empty;
    }

    /// <summary>Open a ballot, which reports its decision to the run.</summary>
    public sealed record OpenBallot(Contracts.V1.OpenBallot Ballot) : RunAction;

    /// <summary>Cancel a ballot whose decision is no longer needed.</summary>
    public sealed record CancelBallot(Guid BallotId, string RequestedBy) : RunAction;

    /// <summary>Send one attempt to compensate a step.</summary>
    public sealed record Compensate(string StepId, int Attempt, TimeSpan Timeout) : RunAction
    {
        /// <summary>The input with references in place of <see cref="Bodies"/>; null if it fits into the message as it is.</summary>
        internal JsonElement? LightInput { get; init; }

        /// <inheritdoc cref="Dispatch.Bodies"/>
        internal IReadOnlyDictionary<string, byte[]> Bodies { get; init; } = ImmutableDictionary<string, byte[]>.Empty;
    }

    /// <summary>Store a command that was already sent, <see cref="Dispatch"/> or <see cref="Compensate"/>, as an open claim for any worker of its type.</summary>
    internal sealed record Leave(RunAction Command) : RunAction;

    /// <summary>Notify the workers of an agent type to stop an attempt.</summary>
    public sealed record CancelStep(string StepId, int Attempt, string AgentType, bool Force) : RunAction;

    /// <summary>Cancel the unfinished child runs.</summary>
    /// <param name="StepId">Only the children of this step; null means those of all steps.</param>
    /// <param name="Called">Only the children that a step awaits. The others continue independently.</param>
    /// <param name="Force">Without waiting for their agents.</param>
    internal sealed record StopChildren(string? StepId, bool Called, bool Force) : RunAction;

    /// <summary>Ask an ended child run to compensate. The child notifies this run of the result.</summary>
    internal sealed record CompensateChild(Guid RunId, string StepId) : RunAction;

    /// <summary>Pass the record of a reversal on to an ended child run.</summary>
    internal sealed record ReverseChild(RecordReversal Reversal) : RunAction;

    public sealed record SetTimer(RunTimer Timer, TimeSpan Delay) : RunAction;

    public sealed record MoveTimer(RunTimer Timer, TimeSpan Delay) : RunAction;

    public sealed record ClearTimer(RunTimer Timer) : RunAction;

    /// <summary>Publish an event of the run.</summary>
    public sealed record Publish(IRunMessage Message) : RunAction;

    /// <summary>Publish a domain event of a step.</summary>
    internal sealed record Emit(string StepId, int Position, StepEvent Event, IReadOnlyList<Team> Subscribers) : RunAction;

    /// <summary>Store the next version of a shared record.</summary>
    internal sealed record WriteRecord(RecordVersion Version) : RunAction;

    /// <summary>Append to the run's history.</summary>
    public sealed record Record(HistoryEntry Entry) : RunAction;
}

/// <summary>One line of a run's history.</summary>
/// <param name="Sequence">From 1, without gaps within a run.</param>
/// <param name="Type">What happened, for example <c>step-completed</c>.</param>
/// <param name="StepId">The step it happened to.</param>
/// <param name="Attempt">The attempt it happened to.</param>
/// <param name="Data">Named details; never inputs or outputs.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HistoryEntry(int Sequence, string Type, string? StepId, int? Attempt, IReadOnlyDictionary<string, string> Data);

/// <summary>What was decided about one message.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Decision
{
    public required RunState Next { get; init; }
    public required IReadOnlyList<RunAction> Actions { get; init; }

    /// <summary>Reason code when the message had no effect on the run.</summary>
    public string? Refusal { get; init; }

    /// <summary>A human-readable explanation of the refusal.</summary>
    public string? RefusalDetail { get; init; }

    /// <summary>Whether the decision depends on child runs that the context lacked. It may differ once they are loaded.</summary>
    internal bool NeedsChildren { get; init; }

    /// <summary>Whether the decision lets the run begin. It may differ once the run has asked for its places under the concurrency limits.</summary>
    internal bool NeedsPlaces { get; init; }

    /// <summary>The journals that the decision depends on and that the context lacked.</summary>
    internal IReadOnlyCollection<JournalKey> NeededJournals { get; init; } = [];

    /// <summary>The changes of step statuses, in order.</summary>
    internal IReadOnlyList<StepTransition> StepTransitions { get; init; } = [];

    /// <summary>For how long from now a held step has paused the run's limits. The calling run then pauses too.</summary>
    internal TimeSpan? PausedFor { get; init; }

    /// <summary>Whether the deadline has moved for a hold by a customer's budget. The calling run then moves its own.</summary>
    internal bool OutlastsHold { get; init; }

    /// <summary>All final outputs, if the decision ends the run as completed or partial. The terminal event may carry fewer.</summary>
    internal IReadOnlyDictionary<string, JsonElement>? Outputs { get; init; }
}

/// <summary>What a decision may know besides state and message.</summary>
/// <param name="Now">The database clock.</param>
/// <param name="Jitter">A random number from 0 up to, not including, 1.</param>
/// <param name="Limits">The host's limits and defaults.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RunContext(DateTimeOffset Now, double Jitter, RunLimits Limits)
{
    /// <summary>The state of the attempt whose timer fired.</summary>
    internal AttemptPoll Poll { get; init; }

    /// <summary>The effects of the steps that this decision ends without a result.</summary>
    internal ImmutableDictionary<JournalKey, StepEffects> Journals { get; init; } = ImmutableDictionary<JournalKey, StepEffects>.Empty;

    /// <summary>Whether a budget of the run or its conversation holds or fails calls. It is loaded when a step asks whether it may go on.</summary>
    internal bool HasEnforcedBudget { get; init; }

    /// <summary>The deadline that the run needs because a customer's budget holds its work.</summary>
    internal DateTimeOffset? DeadlineAfterHold { get; init; }

    /// <summary>The verdict on the hold whose timer fired.</summary>
    internal HoldVerdict HoldLimit { get; init; }

    /// <summary>The child runs; null if they were not loaded.</summary>
    internal IReadOnlyList<ChildRun>? Called { get; init; }

    /// <summary>The run that has continued this one. It is loaded for an undo and a recorded reversal.</summary>
    internal Guid? ContinuedAs { get; init; }

    /// <summary>The <see cref="StepState.OriginalRootId"/> of a new run's steps.</summary>
    internal Guid? OriginalRootId { get; init; }

    /// <summary>Whether the parent is compensating and has asked this run to compensate too.</summary>
    internal bool IsCompensatedWithParent { get; init; }

    /// <summary>The steps of the run and its descendants that a request for compensation undoes once more.</summary>
    internal IReadOnlyList<LateUndo> LateUndos { get; init; } = [];

    /// <summary>The announced contracts of the agent type whose worker could not read the input.</summary>
    internal IReadOnlyCollection<string> Contracts { get; init; } = [];

    /// <summary>The run's pause since its clock was last adjusted; null if it was not paused.</summary>
    internal RunPause? Pause { get; init; }

    /// <summary>An upper bound on the run's deadline, regardless of its plan.</summary>
    internal DateTimeOffset? Latest { get; init; }

    /// <summary>Whether the run is a turn that must wait for earlier turns of its conversation.</summary>
    internal bool IsQueued { get; init; }

    /// <summary>The admission limit that has no slot for a run which must not be rejected; null if the run has its slots.</summary>
    internal string? FullLimit { get; init; }

    /// <summary>The standing of a run that is about to begin; null if it has not asked for places, or no concurrency limit covers it.</summary>
    internal QueueVerdict? Queue { get; init; }

    /// <summary>Whether the timer message is not the run's own timer, which is still pending.</summary>
    internal bool IsNotDue { get; init; }

    /// <summary>The requests for locks that this decision grants, each with its shared records.</summary>
    internal IReadOnlyDictionary<LockKey, Dictionary<string, RecordValue>> Granted { get; init; } =
        ImmutableDictionary<LockKey, Dictionary<string, RecordValue>>.Empty;

    /// <summary>The holds that an operator has released, with the operator's name.</summary>
    internal IReadOnlyDictionary<LockKey, string> Revoked { get; init; } = ImmutableDictionary<LockKey, string>.Empty;

    /// <summary>The teams, which may use only the lock names that they were granted. They are loaded only for a run with locks.</summary>
    internal IEnumerable<Team> Teams { get; init; } = [];

    /// <summary>The team that has sent a result with events; null for a sender without a team, which may publish any.</summary>
    internal Team? Publisher { get; init; }

    /// <summary>The teams of the run's tenant. They are loaded only for a result with events.</summary>
    internal IReadOnlyList<Team> Subscribers { get; init; } = [];

    /// <summary>The holder of locks above a new run.</summary>
    internal LockScope? Outer { get; init; }

    /// <summary>The login of the team that submits a new run.</summary>
    internal string? Submitter { get; init; }

    /// <summary>What in the plan of a new run cannot resolve.</summary>
    internal string? Warning { get; init; }

    /// <summary>Attempts that this decision withdraws before any worker has started them.</summary>
    internal IReadOnlySet<(string StepId, int Attempt)> Withdrawn { get; init; } = ImmutableHashSet<(string, int)>.Empty;
}
