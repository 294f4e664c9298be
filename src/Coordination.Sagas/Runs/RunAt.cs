using System.Collections.Immutable;
using System.Globalization;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Sagas.Runs;

/// <summary>
/// The state of a run after a history entry, rebuilt from the entries alone. Folding all entries gives the state that <see cref="RunRules"/> produced. Pure. It omits
/// what entries do not record: progress, the in-doubt flag and the texts of questions.
/// </summary>
internal sealed record RunAt
{
    public required string Status { get; init; }
    public string? Reason { get; init; }
    public string? FailedStep { get; init; }
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>The request that cancelled the run; null if the run continues or ends early for another reason.</summary>
    public StopRequest? Cancel { get; init; }

    /// <summary>The last request to compensate the run after its end.</summary>
    public StopRequest? Undo { get; init; }

    /// <summary>In the plan's order.</summary>
    public required ImmutableArray<StepAt> Steps { get; init; }

    /// <summary>Whether the run is ending early.</summary>
    private bool IsEnding { get; init; }
    private int Completed { get; init; }
    private IReadOnlyDictionary<string, IPlannedStep> Plan { get; init; } = new Dictionary<string, IPlannedStep>(StringComparer.Ordinal);

    public StepAt this[string stepId] => Steps.First(step => step.StepId == stepId);

    /// <summary>Returns the state before the first entry.</summary>
    public static RunAt Start(IReadOnlyList<IPlannedStep> plan) =>
        new()
        {
            Status = "running",
            Steps = [.. plan.Select(step => new StepAt { StepId = step.StepId, AgentType = step.AgentType })],
            Plan = plan.ToDictionary(step => step.StepId, StringComparer.Ordinal),
        };

    /// <summary>Returns the state after all entries up to the given sequence number.</summary>
    public static RunAt Of(IReadOnlyList<IPlannedStep> plan, IEnumerable<IHistoryEntry> history, int upTo = int.MaxValue) =>
        history.TakeWhile(entry => entry.Seq <= upTo).Aggregate(Start(plan), (run, entry) => run.After(entry));

    public RunAt After(IHistoryEntry entry)
    {
        string? Said(string name) => entry.Detail.GetValueOrDefault(name);
        switch (entry.Event)
        {
            case HistoryEvents.CancelRequested:
                return IsEnding
                    ? this
                    : this with
                    {
                        Status = "cancelling",
                        Reason = ReasonCode.Cancelled,
                        FailedStep = null,
                        Cancel = Said("by") is { } by ? new StopRequest(by, Said("note"), entry.At) : null,
                        IsEnding = true,
                    };
            case HistoryEvents.DeadlinePassed:
            case HistoryEvents.LockRevoked when entry.StepId is null:
                return IsEnding
                    ? this
                    : this with
                    {
                        Status = "compensating",
                        Reason = entry.Event == HistoryEvents.LockRevoked ? ReasonCode.LockTimeout : ReasonCode.DeadlineExceeded,
                        FailedStep = null,
                        IsEnding = true,
                    };
            case HistoryEvents.CleanUpRequested:
                return this with { Steps = [.. Steps.Select(s => s.Status == StepStatusNames.CompensationFailed ? s.BeforeCleanUp() : s)] };
            case HistoryEvents.UndoRequested:
                return this with
                {
                    Undo = Said("by") is { } whose ? new StopRequest(whose, Said("note"), entry.At) : null,
                    Steps =
                    [
                        .. Steps.Select(s =>
                            s is { Status: StepStatusNames.CompensationFailed, OwnEnd: null }
                                ? s with
                                {
                                    Status = StepStatusNames.Done,
                                    Reason = null,
                                    Detail = null,
                                    IncidentId = null,
                                }
                            : s.Status == StepStatusNames.CompensationFailed ? s.BeforeCleanUp()
                            : s
                        ),
                    ],
                };
            case HistoryEvents.Ended:
                return this with { Status = Said("status") ?? Status, Reason = Said("reason"), EndedAt = entry.At };
        }
        if (entry.StepId is not { } id || !Plan.TryGetValue(id, out var planned))
            return this;
        var failure = (Reason: Said("reason"), Detail: Said("detail"), Incident: Said("incident"));
        return entry.Event switch
        {
            HistoryEvents.StepDispatched => Step(
                id,
                s => s.Waits(StepStatusNames.Dispatched, entry) with { StartedAt = s.StartedAt ?? entry.At }
            ),
            HistoryEvents.StepSuspended => (Said("status") == StepStatusNames.CompensationWait ? Compensating(this[id]) : this).Step(
                id,
                s =>
                    (Said("status") is { } status ? s.Waits(status, entry) : s) with
                    {
                        Wait = new(Said("reason")!, Said("for")!, entry.At, Said("remainingMs") is { } ms ? entry.At + Delay(ms) : null),
                    }
            ),
            HistoryEvents.StepResumed => Step(
                id,
                s => s with { Wait = null, SuspendedMs = (s.SuspendedMs ?? 0) + (long)Delay(Said("suspendedMs")).TotalMilliseconds }
            ),
            HistoryEvents.StepCompleted or HistoryEvents.StepReused => (this with { Completed = Completed + 1 }).Step(
                id,
                s =>
                    s.Ends(StepStatusNames.Done, entry) with
                    {
                        CompletedAs = Completed + 1,
                        StartedAt = entry.Event == HistoryEvents.StepReused ? null : s.StartedAt ?? entry.At,
                        Reason = Said("missing") is null ? s.Reason : ReasonCode.Degraded,
                        Detail = Said("missing") ?? Said("forgotten") ?? s.Detail,
                    }
            ),
            HistoryEvents.StepRetry => Step(
                id,
                s => s.Fails(StepStatusNames.RetryWait, failure) with { WaitEndsAt = entry.At + Delay(Said("delayMs")) }
            ),
            HistoryEvents.StepFailed => Failed(planned, failure, entry),
            HistoryEvents.StepSkipped => Step(id, s => s.Ends(StepStatusNames.Skipped, entry) with { Reason = failure.Reason }),
            HistoryEvents.StepStopped => Step(
                id,
                s =>
                    (
                        s.Ends(StepStatusNames.Cancelled, entry) with
                        {
                            Reason = failure.Reason,
                            IncidentId = failure.Incident ?? s.IncidentId,
                        }
                    ).WithOwnEnd()
            ),
            HistoryEvents.QuestionAsked => Step(
                id,
                s =>
                    s.Waits(StepStatusNames.InputWait, entry) with
                    {
                        QuestionId = Said("question"),
                        Reason = Said("question")?.StartsWith(InputRequired.EffectQuestion, StringComparison.Ordinal) is true
                            ? ReasonCode.InDoubt
                            : s.Reason,
                    }
            ),
            HistoryEvents.QuestionAnswered => Step(id, s => s with { QuestionId = null, AnsweredBy = Said("by"), AnsweredAt = entry.At }),
            HistoryEvents.BallotOpened => Step(
                id,
                s =>
                    s.Waits(StepStatusNames.BallotWait, entry) with
                    {
                        BallotId = Guid.TryParse(Said("ballot"), out var ballot) ? ballot : null,
                        StartedAt = s.StartedAt ?? entry.At,
                    }
            ),
            HistoryEvents.StepCompensating or HistoryEvents.CleanUpStarted => Compensating(this[id])
                .Step(id, s => s.Waits(StepStatusNames.Compensating, entry) with { UndoTries = s.UndoTries + 1 }),
            HistoryEvents.CompensationRetry => Step(
                id,
                s => s.Fails(StepStatusNames.CompensationWait, failure) with { WaitEndsAt = entry.At + Delay(Said("delayMs")) }
            ),
            HistoryEvents.CalledUndoing => EndedAt is null ? this with { Status = "compensating" } : this,
            HistoryEvents.CalledPastPivot => Step(id, s => s with { CalledPastPivot = true }),
            HistoryEvents.StepCompensated => Step(id, s => s.Ends(StepStatusNames.Compensated, entry)),
            HistoryEvents.CompensationFailed => Step(
                id,
                s => s.Fails(StepStatusNames.CompensationFailed, failure) with { EndedAt = entry.At }
            ),
            HistoryEvents.CleanUpRetry => Step(
                id,
                s => s.CleanUpFails(StepStatusNames.CompensationWait, failure) with { WaitEndsAt = entry.At + Delay(Said("delayMs")) }
            ),
            HistoryEvents.CleanUpCompleted => Step(id, s => s.BeforeCleanUp() with { IsCleanedUp = true }),
            HistoryEvents.CleanUpFailed => Step(
                id,
                s => s.CleanUpFails(StepStatusNames.CompensationFailed, failure) with { EndedAt = entry.At }
            ),
            _ => this,
        };
    }

    // A clean-up changes the run's status only if it begins while the run is ending, and no step is still running.
    private RunAt Compensating(StepAt step) =>
        EndedAt is null
        && (
            step.OwnEnd is null
            || (IsEnding && !StepStatusNames.IsUndone(step.Status) && Steps.All(s => s.Status != StepStatusNames.Dispatched))
        )
            ? this with
            {
                Status = "compensating",
            }
            : this;

    // A permanent step failure ends the run early, unless the step is optional or the pivot has been passed.
    private RunAt Failed(IPlannedStep planned, (string? Reason, string? Detail, string? Incident) failure, IHistoryEntry entry)
    {
        var run = Step(planned.StepId, s => s.Fails(StepStatusNames.Failed, failure).WithOwnEnd() with { EndedAt = entry.At });
        var pivotPassed = run.Steps.Any(step => step.CalledPastPivot || (Plan[step.StepId].Pivot && step.Status == StepStatusNames.Done));
        if (!run.IsEnding && !planned.Optional && !pivotPassed)
            return run with { Status = "compensating", Reason = failure.Reason, FailedStep = planned.StepId, IsEnding = true };
        var oneOfSeveral = Plan.Values.Any(step => step.AsksSeveral && step.DependsOn.Contains(planned.StepId, StringComparer.Ordinal));
        return run.Reason is null && !oneOfSeveral ? run with { Reason = failure.Reason, FailedStep = planned.StepId } : run;
    }

    private RunAt Step(string id, Func<StepAt, StepAt> change)
    {
        var index = Steps.IndexOf(Steps.First(step => step.StepId == id));
        return this with { Steps = Steps.SetItem(index, change(Steps[index])) };
    }

    private static TimeSpan Delay(string? text) =>
        long.TryParse(text, CultureInfo.InvariantCulture, out var milliseconds) ? TimeSpan.FromMilliseconds(milliseconds) : TimeSpan.Zero;
}

/// <summary>The part of a step's plan that is needed to rebuild its state from the history.</summary>
internal interface IPlannedStep
{
    string StepId { get; }
    string AgentType { get; }
    IReadOnlyList<string> DependsOn { get; }
    bool Pivot { get; }
    bool Optional { get; }
    bool AsksSeveral { get; }
}

/// <summary>An entry of a run's history, as its view shows it.</summary>
internal interface IHistoryEntry
{
    int Seq { get; }
    DateTimeOffset At { get; }

    /// <summary>One of <see cref="HistoryEvents"/>.</summary>
    string Event { get; }
    string? StepId { get; }
    int? Attempt { get; }
    IReadOnlyDictionary<string, string> Detail { get; }
}

/// <summary>Who wanted a run stopped or undone, and why.</summary>
internal sealed record StopRequest(string By, string? Note, DateTimeOffset At);
