using System.ComponentModel;
using System.Text.Json.Serialization;
using Coordination.Sagas.Runs;

namespace Coordination.Monitor;

/// <summary>A run as its page shows it, now or at an earlier moment.</summary>
/// <remarks>
/// JoinedRunId: the submission asked for joined this run, which the rest is about. At: the entry of the history whose moment is shown. Moment: when that was; null: now.
/// Cancel: who stopped it; null where nobody did, as when its deadline passed or a step failed.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RunDetail(
    RunSummary Run,
    Guid TransactionId,
    Guid? JoinedRunId,
    string Story,
    IReadOnlyList<StepView> Steps,
    IReadOnlyList<BallotSummary> Ballots,
    int At,
    int LastSeq,
    DateTimeOffset? Moment,
    long InputTokens,
    long OutputTokens,
    long CostMicroUsd,
    string? TraceId,
    IReadOnlyList<string> Compensated,
    RunCancel? Cancel,
    IReadOnlyList<ActionOffer> Actions
)
{
    /// <summary>The step that asked for the run; null: none did, or its run has been removed after its time.</summary>
    public ParentView? Parent { get; init; }

    /// <summary>The runs that its steps have asked for.</summary>
    public ChildrenView? Children { get; init; }

    /// <summary>Who had the run undone after its end, and why: a person, or the run that had called it. Null: nobody.</summary>
    public RunCancel? Undo { get; init; }

    /// <summary>The run that it repeats, and the runs that repeat it. Null: there are none.</summary>
    [JsonInclude]
    internal RerunLinks? Rerun { get; init; }

    /// <summary>The first hundred effects that a run which has ended early and its child runs have left. Null for other runs, and for an earlier moment.</summary>
    [JsonInclude]
    internal IReadOnlyList<StandingEffect>? Standing { get; init; }

    /// <summary>The queue of a concurrency limit in which the run waits now; null if it waits in none.</summary>
    [JsonInclude]
    internal QueueView? Queue { get; init; }

    /// <summary>The ids of the budgets that hold the run now or, if it is the root of a tree, one of its child runs.</summary>
    public IReadOnlyList<string>? HeldBy { get; init; }

    /// <summary>A recent run of the same tenant and plan name that completed without marks, to compare this one with.</summary>
    public Guid? GoodRunId { get; init; }

    /// <summary><c>low</c>, <c>normal</c> or <c>high</c>: its own or its parent's.</summary>
    public string? Priority { get; init; }

    /// <summary>Its own fairness key or its parent's.</summary>
    public string? FairnessKey { get; init; }

    /// <summary>The locks that the plan names for the whole run.</summary>
    public IReadOnlyList<string>? Locks { get; init; }

    /// <summary>The labels of the run, including inherited ones and those of joined submissions.</summary>
    public IReadOnlyList<string>? Labels { get; init; }

    /// <summary>When the run's content was erased; null if it was not.</summary>
    public DateTimeOffset? ErasedAt { get; init; }
}

/// <summary>The step that asked for a run, with the name and the status of its own run. Call: the name it gave the run; null: it does not wait for it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ParentView(Guid RunId, string StepId, string? Call, string Name, string Status);

/// <summary>Runs that steps of a run have asked for, in the order of their acceptance: the first hundred. Total: how many there are.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ChildrenView(IReadOnlyList<ChildView> Rows, int Total);

/// <summary>A run that a step has asked for. Call: the name the step gave it; null: the step does not wait for it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ChildView(
    Guid RunId,
    string StepId,
    string? Call,
    string Name,
    string Status,
    DateTimeOffset AcceptedAt,
    DateTimeOffset? EndedAt
)
{
    /// <summary>How far the run was undone after its end, in words; null: what it has done stands.</summary>
    public string? Undone { get; init; }
}

/// <summary>A request to stop a run, or to undo it, as it came: from the monitor, the command line or a program. Reason: null where none was given.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RunCancel(string By, string? Reason, DateTimeOffset At);

/// <summary>A step: what the plan says of it and where it stands.</summary>
/// <remarks>
/// Attempt: how often doing it was tried; UndoAttempts: how often undoing it was. TookMs: what is over of its work, as on the timeline; Since: when what goes on began.
/// AnsweredBy: who answered its last question; null if its default applied.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StepView(
    int Position,
    string StepId,
    string AgentType,
    string Status,
    int Attempt,
    int UndoAttempts,
    IReadOnlyList<string> DependsOn,
    bool Pivot,
    bool Optional,
    string? UndoneBy,
    IReadOnlyList<string>? Electorate,
    string? Policy,
    string? Reason,
    string? Detail,
    string? IncidentId,
    string? WaitKind,
    string? WaitingOn,
    DateTimeOffset? WaitEndsAt,
    string? QuestionId,
    QuestionView? Question,
    int? Percent,
    string? Note,
    int? CompletedAs,
    bool InDoubt,
    DateTimeOffset? StartedAt,
    DateTimeOffset? EndedAt,
    Guid? BallotId,
    long TookMs,
    DateTimeOffset? Since,
    long UndoTookMs,
    DateTimeOffset? UndoSince,
    string? AnsweredBy,
    DateTimeOffset? AnsweredAt
)
{
    /// <summary>How long its attempts were on their way to a worker and back; null where that is not known.</summary>
    public long? WaitedMs { get; init; }

    /// <summary>How long workers had them.</summary>
    public long? WorkedMs { get; init; }

    /// <summary>How long its finished suspensions lasted; null if it had none.</summary>
    public long? SuspendedMs { get; init; }

    /// <summary>Its locks as the plan names them, with their placeholders.</summary>
    public IReadOnlyList<string>? Locks { get; init; }

    /// <summary>Its shared records as the plan names them.</summary>
    public IReadOnlyList<string>? Records { get; init; }
}

/// <summary>A page of the history. Next: the entry it ended with, null at the end.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record EventPage(IReadOnlyList<RunEvent> Rows, int? Next, int Total);

/// <summary>One entry of the history.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RunEvent(
    int Seq,
    DateTimeOffset At,
    string Event,
    string? StepId,
    int? Attempt,
    IReadOnlyDictionary<string, string> Detail,
    Guid MessageId,
    Guid? CausationId
) : IHistoryEntry;

/// <summary>What an entry changed.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StateChange(
    int Seq,
    DateTimeOffset At,
    string Event,
    StateView? Before,
    StateView After,
    IReadOnlyList<FieldChange> Changes
);

/// <summary>The run after an entry.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StateView(string Status, string? Reason, IReadOnlyList<StepStateView> Steps);

/// <summary>A step after an entry. Attempt: how often doing it was tried; UndoAttempts: how often undoing it was.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StepStateView(string StepId, string Status, int Attempt, int UndoAttempts, string? Reason, string? WaitingOn);

[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FieldChange(string Path, string? Before, string? After);

/// <summary>A page of the journal.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record JournalPage(IReadOnlyList<JournalRow> Rows, long? Next);

/// <summary>A line of the journal, without arguments and results.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record JournalRow(
    long Seq,
    DateTimeOffset At,
    string Kind,
    string StepId,
    bool Compensating,
    int Attempt,
    string Worker,
    string? Tool,
    string? Class,
    string? Key,
    string? Status,
    string? Code,
    string? Detail,
    string? Model,
    long? InputTokens,
    long? OutputTokens,
    long? CostMicroUsd,
    long? DurationMs,
    string? TraceId
);

/// <summary>What a run waits for. Stuck: why it does not move; null when it does.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RunWaits(
    string? Stuck,
    IReadOnlyList<RunWait> Rows,
    IReadOnlyList<TimerRow> Timers,
    IReadOnlyList<LetterRow> DeadLetters,
    IReadOnlyList<ClaimRow> Claims
);

/// <summary>A step's wait. Why: what holds it up, null where nothing does.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RunWait(string StepId, string Kind, string What, DateTimeOffset? Since, DateTimeOffset? Until, string? Why);

/// <summary>A worker's claim on an attempt.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ClaimRow(
    string StepId,
    int Attempt,
    string AgentType,
    string? Owner,
    long Epoch,
    int Crashes,
    DateTimeOffset ClaimedAt,
    DateTimeOffset ExpiresAt,
    bool Expired
);

/// <summary>Bodies of a run.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Payloads(IReadOnlyList<Payload> Rows);

/// <summary>A body. At, Seq: when it was used and by which entry; null: it came with the plan and was not used.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Payload(string StepId, string Kind, System.Text.Json.JsonElement? Body, int Bytes, DateTimeOffset? At, int? Seq)
{
    /// <summary>The name of a shown value; null for the other kinds.</summary>
    public string? Name { get; init; }
}

/// <summary>Where something is shown: a route below the prefix.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Resolved(string Href);

/// <summary>An effect that no compensation of its step has reversed. MayBeReversed: a clean-up or another compensation may have.</summary>
internal sealed record StandingEffect(Guid RunId, string StepId, string Key, string Tool, string Scope, bool InDoubt, bool MayBeReversed);
