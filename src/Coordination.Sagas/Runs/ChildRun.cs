namespace Coordination.Sagas.Runs;

/// <summary>The compensation state of a child run.</summary>
internal enum CompensationState
{
    /// <summary>The run has not ended. It is being cancelled and compensates itself.</summary>
    Unfinished,

    /// <summary>Its work is done and not compensated.</summary>
    Done,

    /// <summary>It is compensating, and the compensation of earlier work waits for it.</summary>
    Undoing,

    /// <summary>A compensation is being retried in the background. Other compensations do not wait for it.</summary>
    TriedOn,

    /// <summary>The outcome of one of its effects is unknown.</summary>
    InDoubt,

    /// <summary>Its compensation failed permanently and needs an operator.</summary>
    Left,
    Undone,
}

/// <summary>A run's position relative to its pivot, which determines whether it can be compensated.</summary>
internal enum PivotState
{
    Ahead,
    InDoubt,
    Passed,
}

/// <summary>A child run as read from its row.</summary>
/// <param name="RunId">The child run.</param>
/// <param name="StepId">The parent step.</param>
/// <param name="EndedAt">When it ended; null: it has not.</param>
/// <param name="Standing">Its compensation state.</param>
/// <param name="Pivot">The furthest pivot state of the run and its descendants.</param>
/// <param name="HistoryCount">The number of entries in its history.</param>
internal sealed record ChildRun(
    Guid RunId,
    string StepId,
    DateTimeOffset? EndedAt,
    CompensationState Standing,
    PivotState Pivot,
    int HistoryCount
)
{
    /// <summary>Whether none of its steps is compensated.</summary>
    public bool HasNoCompensatedStep { get; init; }
}

/// <summary>The parent's last known state of a child run that is compensated with it.</summary>
internal sealed record ChildState
{
    public required Guid RunId { get; init; }
    public required string StepId { get; init; }
    public DateTimeOffset? EndedAt { get; init; }
    public CompensationState Standing { get; init; }
    public PivotState Pivot { get; init; }
    public int HistoryCount { get; init; }

    /// <summary>Whether the child had completed and was asked to compensate.</summary>
    public bool? IsAsked { get; init; }

    /// <summary>Whether the child owes nothing although no compensation has run in it.</summary>
    public bool? HadNothingToUndo { get; init; }

    /// <summary>Whether the compensation of earlier work must wait for this child.</summary>
    public bool HoldsOthers() => Standing is CompensationState.Unfinished or CompensationState.Undoing;

    public static ChildState Of(ChildRun found) =>
        new()
        {
            RunId = found.RunId,
            StepId = found.StepId,
            EndedAt = found.EndedAt,
            Standing = found.Standing,
            Pivot = found.Pivot,
            HistoryCount = found.HistoryCount,
            HadNothingToUndo = found is { Standing: CompensationState.Undone, HasNoCompensatedStep: true } ? true : null,
        };

    /// <summary>Merges the child's row. A child that has not yet received the compensation request still reports its old state, which is ignored.</summary>
    public ChildState After(ChildRun found) =>
        found.HistoryCount == HistoryCount || (Standing == CompensationState.Undoing && found.Standing == CompensationState.Done)
            ? this with
            {
                Pivot = found.Pivot,
            }
            : Of(found) with
            {
                IsAsked = IsAsked,
                // An operator's undo has reset the child, which must still be asked although it has changed since.
                Standing = (Standing, found.Standing) is (CompensationState.Done, CompensationState.Left) ? Standing : found.Standing,
            };
}
