using Coordination.Sagas.Runs;

namespace Coordination.Operations;

/// <summary>A step as its plan has it.</summary>
internal sealed record PlanStepRow(
    int Position,
    string StepId,
    string AgentType,
    IReadOnlyList<string> DependsOn,
    bool Pivot,
    bool Optional,
    string? UndoneBy,
    IReadOnlyList<string>? Electorate,
    string? Policy,
    bool AsksSeveral
) : IPlannedStep
{
    public IReadOnlyList<string> Locks { get; init; } = [];
    public IReadOnlyList<string> Records { get; init; } = [];
}

/// <summary>A step as its run's row has it. TakenAt: when a worker began with the attempt in hand; null: none is known to have.</summary>
internal sealed record StepRow(
    string StepId,
    string Status,
    int Attempt,
    string? Reason,
    string? Detail,
    string? IncidentId,
    string? WaitingOn,
    DateTimeOffset? WaitEndsAt,
    string? QuestionId,
    int? Percent,
    string? Note,
    int? CompletedAs,
    bool InDoubt,
    DateTimeOffset? StartedAt,
    DateTimeOffset? EndedAt,
    long? WaitedMs = null,
    long? WorkedMs = null,
    DateTimeOffset? TakenAt = null,
    string? WaitReason = null
);

/// <summary>A run's row.</summary>
internal sealed record RunRow(
    Guid RunId,
    string Tenant,
    string Name,
    string Status,
    string? Reason,
    string Requester,
    string? BusinessScope,
    DateTimeOffset AcceptedAt,
    DateTimeOffset? DeadlineAt,
    DateTimeOffset? EndedAt,
    string? FailedStep,
    IReadOnlyList<string> Compensated,
    Guid TransactionId
)
{
    public string? Priority { get; init; }
    public string? FairnessKey { get; init; }
    public IReadOnlyList<string> Locks { get; init; } = [];
}

/// <summary>Everything a run's page is made from.</summary>
/// <remarks>Joined: the submission that was asked for, where it joined this run.</remarks>
internal sealed record RunFile(
    RunRow Run,
    Guid? Joined,
    IReadOnlyList<PlanStepRow> Plan,
    IReadOnlyList<StepRow> Steps,
    IReadOnlyList<RunEvent> History
)
{
    private static readonly TimeSpan ClocksDiffer = TimeSpan.FromMilliseconds(250);
    private readonly IReadOnlyList<RunEvent>? whole;

    /// <summary>All entries there are, those after the moment too.</summary>
    public IReadOnlyList<RunEvent> Whole
    {
        get => whole ?? History;
        init => whole = value;
    }

    /// <summary>Null: now. Else the end of the moment the file is of: what was recorded later is not in it.</summary>
    public DateTimeOffset? Moment { get; init; }

    /// <summary>
    /// The same for what workers have written: they go by their own idea of the database's clock, which is some milliseconds off. What came after the next entry is never in
    /// it.
    /// </summary>
    public DateTimeOffset? WrittenUntil
    {
        get
        {
            if (Moment is not { } moment)
                return null;
            var late = moment + ClocksDiffer;
            return Whole.FirstOrDefault(entry => entry.Seq > LastSeq)?.At is { } next && next < late
                ? (next > moment ? next.AddMicroseconds(-1) : moment)
                : late;
        }
    }

    /// <summary>Null unless the run is erased. It also applies to earlier moments.</summary>
    public RecordedErasure? Erasure { get; init; }

    public bool UsesLocks => Run.Locks.Count > 0 || Plan.Any(step => step.Locks.Count + step.Records.Count > 0);

    /// <summary>The steps that have their output from another run, and so have no attempts and no calls in this one.</summary>
    public IEnumerable<string> ReusedSteps =>
        History.Where(entry => entry.Event == HistoryEvents.StepReused).Select(entry => entry.StepId!);

    public int LastSeq => History.Count == 0 ? 0 : History[^1].Seq;

    public DateTimeOffset LastAt => History.Count == 0 ? Run.AcceptedAt : History[^1].At;

    /// <summary>Whether something was there at the moment the file is of.</summary>
    public bool Knows(DateTimeOffset at) => Moment is not { } moment || at <= moment;
}
