namespace Coordination.Sagas.Runs;

/// <summary>The state of a step after a history entry.</summary>
internal sealed record StepAt
{
    public required string StepId { get; init; }
    public required string AgentType { get; init; }
    public string Status { get; init; } = StepStatusNames.Pending;
    public int Attempt { get; init; }

    /// <summary>The number of compensation attempts. The run numbers them after the step's attempts, but users see them separately.</summary>
    public int UndoTries { get; init; }

    /// <summary>The number of attempts, excluding compensation.</summary>
    public int Tries => Attempt - UndoTries;
    public string? Reason { get; init; }
    public string? Detail { get; init; }
    public string? IncidentId { get; init; }
    public string? QuestionId { get; init; }
    public Guid? BallotId { get; init; }

    /// <summary>Who gave the last answer, and when.</summary>
    public string? AnsweredBy { get; init; }
    public DateTimeOffset? AnsweredAt { get; init; }
    public int? CompletedAs { get; init; }
    public DateTimeOffset? StartedAt { get; init; }
    public DateTimeOffset? EndedAt { get; init; }
    public DateTimeOffset? WaitEndsAt { get; init; }

    /// <summary>The last suspension, unless the step has resumed.</summary>
    public Suspended? Wait
    {
        get =>
            Status is StepStatusNames.Dispatched or StepStatusNames.Compensating
            || (
                Status is StepStatusNames.Pending or StepStatusNames.CompensationWait
                && field?.Reason
                    is Contracts.V1.WaitReason.Lock
                        or Contracts.V1.WaitReason.StartTime
                        or Contracts.V1.WaitReason.ConcurrencyLimit
            )
                ? field
                : null;
        init;
    }
    public long? SuspendedMs { get; init; }

    /// <summary>Whether a child run of this step has passed its pivot.</summary>
    public bool CalledPastPivot { get; init; }

    /// <summary>How the step ended without a result; null if it has not. Any later attempt belongs to its clean-up.</summary>
    public (string Status, string? Detail, string? IncidentId)? OwnEnd { get; init; }

    public bool IsCleanedUp { get; init; }

    /// <summary>What the step waits for, in the wording of the run's row, as far as the history records it.</summary>
    public string? WaitingOn =>
        Status switch
        {
            _ when Wait is { } wait => wait.For,
            StepStatusNames.Pending => "earlier steps",
            StepStatusNames.Dispatched => $"agent {AgentType}",
            StepStatusNames.RetryWait => "the next attempt",
            StepStatusNames.InputWait => $"an answer to '{QuestionId}'",
            StepStatusNames.BallotWait => $"ballot {BallotId}",
            StepStatusNames.Compensating => OwnEnd is null ? "being undone" : "its clean-up",
            StepStatusNames.CompensationWait => OwnEnd is null ? "the next attempt to undo it" : "the next attempt of its clean-up",
            _ => null,
        };

    internal StepAt Waits(string status, IHistoryEntry entry) =>
        this with
        {
            Status = status,
            Attempt = entry.Attempt ?? Attempt,
            Wait = null,
            WaitEndsAt = null,
        };

    internal StepAt Fails(string status, (string? Reason, string? Detail, string? Incident) failure) =>
        this with
        {
            Status = status,
            Reason = failure.Reason,
            Detail = failure.Detail,
            IncidentId = failure.Incident,
            QuestionId = null,
            WaitEndsAt = null,
        };

    internal StepAt CleanUpFails(string status, (string? Reason, string? Detail, string? Incident) failure) =>
        Fails(
            status,
            (Reason, StepCleanUp.DetailAfter(OwnEnd?.Detail, failure.Reason, failure.Detail), failure.Incident ?? OwnEnd?.IncidentId)
        );

    internal StepAt WithOwnEnd() => this with { OwnEnd = (Status, Detail, IncidentId) };

    internal StepAt BeforeCleanUp() => OwnEnd is var (status, detail, incident) ? Fails(status, (Reason, detail, incident)) : this;

    internal StepAt Ends(string status, IHistoryEntry entry) =>
        this with
        {
            Status = status,
            EndedAt = entry.At,
            QuestionId = null,
            WaitEndsAt = null,
        };
}
