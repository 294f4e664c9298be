using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Sagas.Runs;

// Ending early: stop the running steps, compensate the completed ones and report the outcome.
internal sealed partial class RunDecider
{
    public void StepCompensated(StepCompensated message)
    {
        var step = At(message.StepId);
        if (IgnoresRecords(step, message.Records))
        {
            CompensationFailed(step.Id, FailureClass.Transient, ReasonCode.VersionSkew, RecordsIgnored, incidentId: null);
            return;
        }
        if (RecordsFault(step, message.Records) is { } fault)
        {
            CompensationFailed(step.Id, FailureClass.Permanent, ReasonCode.ContractInvalid, fault, incidentId: null);
            return;
        }
        if (step.CleanUp is null)
        {
            Update(step.Id, s => s with { Status = StepStatus.Compensated, InDoubt = false, WaitEndsAt = null, EndedAt = context.Now });
            Record(HistoryEvents.StepCompensated, step.Id, message.Attempt);
        }
        else
        {
            CleanUpCompleted(step);
        }
        WriteRecords(step, message.Records);
        Advance();
    }

    public void CompensationFailed(
        string id,
        string failureClass,
        string reason,
        string? detail,
        string? incidentId,
        long? retryAfterMs = null
    )
    {
        if (reason == ReasonCode.InDoubt)
            Update(id, s => s with { InDoubt = true });
        if (reason is ReasonCode.UnsupportedVersion or ReasonCode.VersionSkew)
        {
            WaitForAnother(id, StepStatus.CompensationWait, reason, detail, incidentId);
            return;
        }
        // The command's deadline dates from before the run's end, which gave compensation more time.
        if (reason == ReasonCode.Expired)
            failureClass = FailureClass.Transient;
        var (policy, failures) = (CompensationPolicyOf(id), At(id).Failures + 1);
        if (IsRetryable(failureClass) && failures < policy.MaxAttempts)
        {
            RetryLater(id, StepStatus.CompensationWait, policy, reason, detail, incidentId, retryAfterMs);
            return;
        }
        if (IsRetryable(failureClass))
        {
            // Retry in the background: neither the other compensations nor the run's end wait for this one.
            var pause = Milliseconds(retryAfterMs ?? 0) + CompensationBackoff(failures - policy.MaxAttempts);
            Wait(id, StepStatus.CompensationWait, pause, failures, reason, detail, incidentId);
            // Nor do the waiters for its locks.
            Release(id);
        }
        else
        {
            Over(id, StepStatus.CompensationFailed, reason, detail, incidentId);
            Record(FailureEventOf(At(id)), id, At(id).Attempt, [("reason", reason), ("detail", detail), ("incident", incidentId)]);
        }
        Advance();
    }

    private static string FailureEventOf(StepState step) =>
        step.CleanUp is null ? HistoryEvents.CompensationFailed : HistoryEvents.CleanUpFailed;

    private RetryPolicy CompensationPolicyOf(string id) => run.CompensationOf(id)!.Retry ?? context.Limits.DefaultRetry;

    /// <summary>Whether the step's compensation has exhausted its retry policy and is being retried in the background.</summary>
    private bool IsDeferred(StepState step) =>
        step is { Status: StepStatus.CompensationWait, Locks: null } && step.Failures >= CompensationPolicyOf(step.Id).MaxAttempts;

    /// <summary>Whether the step's compensation blocks the next one. Compensations run one at a time.</summary>
    private bool IsBeingCompensated(StepState step) =>
        step.Status == StepStatus.Compensating || (step.Status == StepStatus.CompensationWait && !IsDeferred(step));

    private TimeSpan CompensationBackoff(int further) =>
        Backoff.After(further, FirstCompensationBackoff, MaxCompensationBackoff) * (0.5 + context.Jitter / 2);

    private static readonly TimeSpan FirstCompensationBackoff = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan MaxCompensationBackoff = TimeSpan.FromMinutes(10);

    /// <summary>Ends the step's wait with a final status and a reason.</summary>
    private void Over(string id, StepStatus status, string reason, string? detail, string? incidentId)
    {
        DecideDoubt(At(id), compensating: status == StepStatus.CompensationFailed);
        Update(
            id,
            s =>
                s.WithFailure(reason, detail, incidentId) with
                {
                    Status = status,
                    Question = null,
                    WaitEndsAt = null,
                    EndedAt = context.Now,
                }
        );
        if (status != StepStatus.CompensationFailed)
            NoteCleanUp(At(id));
    }

    /// <summary>Fails a step permanently.</summary>
    private void Fail(string id, string reason, string? detail, string? incidentId)
    {
        var endsRun = run.Ending is null && plan[id].Optional is not true && !IsPivotPassed();
        Over(id, StepStatus.Failed, reason, detail, incidentId);
        Record(HistoryEvents.StepFailed, id, At(id).Attempt, [("reason", reason), ("detail", detail), ("incident", incidentId)]);
        if (endsRun)
        {
            BeginEnding(RunStatus.Failed, reason, requestedBy: null, context.Limits.StopGrace, failedStep: id);
            return;
        }
        if (At(id).StartedAt is not null)
            actions.Add(new RunAction.StopChildren(id, Called: true, Force: false));
        if (run.Reason is null && !IsOneOfSeveral(At(id)))
            run = run with { Reason = reason, FailedStep = id };
    }

    /// <summary>Marks a step as cancelled, for example when it replies after a cancellation request.</summary>
    private void Stopped(string id, string reason, string? detail, string? incidentId)
    {
        Over(id, StepStatus.Cancelled, reason, detail, incidentId);
        Record(HistoryEvents.StepStopped, id, At(id).Attempt, [("reason", reason), ("incident", incidentId)]);
    }

    /// <summary>
    /// Whether a result that has crossed a cancellation or the deadline is dropped, so that its step is stopped and cleaned up. Accepting it would leave the
    /// step's undos unused, or keep its reservations and records while other work is compensated.
    /// </summary>
    private bool IsOvertaken(StepState step, StepCompleted result)
    {
        if (
            run is not { Ending.Outcome: RunStatus.Cancelled or RunStatus.Expired, PivotPassed: false }
            || plan[step.Id] is { Pivot: true } or { Compensation: not null }
        )
            return false;
        var effects = EffectsOf(step, compensating: false);
        if ((effects.CleanedUpBy is null && result.Records is not { Count: > 0 }) || Found().Any(one => one.Pivot == PivotState.Passed))
            return false;
        return effects is { Undoes: true, CleanedUpBy: not null }
            || Found().Count > 0
            || run.Plan.Steps.Any(other => other.Compensation is not null && At(other.Id).Attempt > 0);
    }

    private void DeadlinePassed()
    {
        Record(HistoryEvents.DeadlinePassed);
        var stopBy = context.Now + context.Limits.ExpiredStopGrace;
        if (run.Ending is null)
            BeginEnding(RunStatus.Expired, ReasonCode.DeadlineExceeded, requestedBy: null, context.Limits.ExpiredStopGrace);
        run = run with
        {
            Ending = run.Ending! with
            {
                StopBy = Earlier(run.Ending!.StopBy, stopBy),
                WindowEndsAt = context.Now + context.Limits.ExpiredWindow,
            },
        };
        ContinueEnding();
    }

    private void WindowEnded()
    {
        if (run.IsTerminal)
        {
            GiveUpCompensation();
            EndCompensation();
            return;
        }
        ForceStop();
        End();
    }

    /// <summary>Ends the run early. The terminal event lists the uncompensated steps, and their compensation continues afterwards.</summary>
    private void End()
    {
        PollChildren();
        var isLeft =
            !run.PivotPassed
            && (
                run.Steps.Any(s => s is { Status: StepStatus.Compensating or StepStatus.CompensationWait, CleanUp: null })
                || NextToCompensate() is not null
                || run.Called.Any(one => one.HoldsOthers() || one.Standing == CompensationState.TriedOn)
            );
        var hasFailed = HasFailedToCompensate;
        if (hasFailed || (isLeft && run.Ending!.Outcome == RunStatus.Failed))
            run = run with { Reason = ReasonCode.CompensationFailed };
        Finish(hasFailed ? RunStatus.Failed : OutcomeSoFar);
        if (!isLeft || run.IsPivotInDoubt)
        {
            CleanUpAfterEnd();
            return;
        }
        run = run with { Ending = run.Ending! with { UndoUntil = context.Now + context.Limits.UndoFor } };
        ContinueEnding();
    }

    /// <summary>The outcome so far. A failed run that has passed its pivot is partial.</summary>
    private RunStatus OutcomeSoFar =>
        run is { PivotPassed: true, Ending.Outcome: RunStatus.Failed } ? RunStatus.Partial : run.Ending!.Outcome;

    private bool HasFailedToCompensate =>
        run.Steps.Any(s => s is { Status: StepStatus.CompensationFailed, CleanUp: null })
        || (!run.KeepsResults && run.Called.Any(one => one.Standing == CompensationState.Left));

    private void GiveUpCompensation()
    {
        // A compensation attempt in flight is cancelled only if it has locks, because late compensation is better than none. Its result is recorded as stale.
        foreach (var step in run.Steps.Where(s => s.Status is StepStatus.Compensating or StepStatus.CompensationWait))
        {
            StopHolder(step);
            DecideDoubt(step, compensating: true);
            Update(
                step.Id,
                s =>
                    s.WithFailure(ReasonCode.DeadlineExceeded, step.CleanUp is null ? "not compensated in time" : null, s.IncidentId) with
                    {
                        Status = StepStatus.CompensationFailed,
                        InDoubt = s.InDoubt || s.Status == StepStatus.Compensating,
                        WaitEndsAt = null,
                        EndedAt = context.Now,
                    }
            );
            Record(FailureEventOf(step), step.Id, step.Attempt, [("reason", ReasonCode.DeadlineExceeded)]);
        }
        GiveUpChildren();
    }

    private void BeginEnding(RunStatus outcome, string reason, string? requestedBy, TimeSpan grace, string? failedStep = null)
    {
        run = run with
        {
            Reason = reason,
            FailedStep = failedStep,
            Status = outcome == RunStatus.Cancelled ? RunStatus.Cancelling : RunStatus.Compensating,
            Ending = new RunEnding
            {
                Outcome = outcome,
                RequestedBy = requestedBy,
                StopBy = context.Now + grace,
            },
        };
        // A cancellation request stops all child runs itself, including those that no step awaits.
        if (outcome != RunStatus.Cancelled)
            actions.Add(new RunAction.StopChildren(StepId: null, Called: true, Force: false));
        foreach (var step in run.Steps)
        {
            switch (step.Status)
            {
                case StepStatus.Pending:
                    Update(step.Id, s => s with { Status = StepStatus.Skipped, Reason = reason, EndedAt = context.Now });
                    Record(HistoryEvents.StepSkipped, step.Id, data: [("because", run.FailedStep), ("reason", reason)]);
                    break;
                case StepStatus.BallotWait:
                    actions.Add(new RunAction.CancelBallot(step.BallotId!.Value, requestedBy ?? run.Requester));
                    Stopped(step.Id, step.Reason ?? reason, step.Detail, step.IncidentId);
                    break;
                case StepStatus.RetryWait or StepStatus.InputWait:
                    Stopped(step.Id, step.Reason ?? reason, step.Detail, step.IncidentId);
                    break;
                case StepStatus.Dispatched when IsWithdrawn(step):
                    Stopped(step.Id, step.Reason ?? reason, NotBegun, incidentId: null);
                    break;
                case StepStatus.Dispatched:
                    actions.Add(new RunAction.CancelStep(step.Id, step.Attempt, plan[step.Id].AgentType, Force: false));
                    break;
            }
        }
    }

    /// <summary>Stops waiting for running steps.</summary>
    private void ForceStop()
    {
        foreach (var step in run.Steps.Where(s => s.Status == StepStatus.Dispatched))
        {
            if (IsWithdrawn(step))
            {
                Stopped(step.Id, run.Reason ?? ReasonCode.Cancelled, NotBegun, incidentId: null);
                continue;
            }
            Abandon(step, plan[step.Id].AgentType);
            Stopped(step.Id, run.Reason ?? ReasonCode.Cancelled, "the agent did not respond to the cancellation", incidentId: null);
        }
    }

    /// <summary>Continues an early end: waits for running steps, or else cleans up, or else compensates the latest work, or else finishes.</summary>
    private void ContinueEnding()
    {
        ConfirmCleanUps();
        ReleaseUnneeded();
        if (CleanUpHolder() || run.Steps.Any(s => s.Status == StepStatus.Dispatched || IsBeingCompensated(s)))
            return;
        var wasInDoubt = run.IsPivotInDoubt;
        PollChildren();
        // Whether a child run passes its pivot is known only when it has ended. Compensate nothing before that.
        if (!run.KeepsResults && run.Called.Any(one => one.HoldsOthers()))
            return;
        if (run.IsTerminal)
        {
            if (!run.IsPivotInDoubt || wasInDoubt)
                ContinueCompensation();
            else if (run.Steps.Any(s => s.AwaitsCleanUp))
                CleanUpAfterEnd();
            else
                EndCompensation();
            return;
        }
        if (NextToCleanUp() is { } ended)
        {
            run = run with { Status = RunStatus.Compensating };
            StartCleanUp(ended);
        }
        else if (HasDueCleanUp)
        {
            return;
        }
        else if (run.PivotPassed)
        {
            // The pivot was done before it could be stopped.
            Finish(OutcomeSoFar);
            CleanUpAfterEnd();
        }
        else if (run.IsPivotInDoubt)
        {
            run = run with { Reason = ReasonCode.InDoubt };
            Finish(run.Ending!.Outcome);
            CleanUpAfterEnd();
        }
        else if (NextToCompensate() is { } next)
        {
            run = run with { Status = RunStatus.Compensating };
            Undo(next);
        }
        else
        {
            End();
        }
    }

    private void Compensate(string id)
    {
        if (!HoldsLocks(id, undo: true))
            return;
        var undo = run.CompensationOf(id)!;
        // An oversized command would roll back this decision and every later one, so the run would never end.
        if (
            JsonSize.AsSent(UndoInput(id, undo).Input) + BytesBesideUndoInput(id, undo) is var bytes
            && bytes > context.Limits.MaxCompensationBytes
        )
        {
            CompensationFailed(
                id,
                FailureClass.Permanent,
                ReasonCode.ContractInvalid,
                $"input and output have {bytes} bytes together; at most {context.Limits.MaxCompensationBytes} fit into the compensation command: give the compensation an input of its own",
                incidentId: null
            );
            return;
        }
        var sent = NextAttempt(id, StepStatus.Compensating, TimeoutOf(undo.TimeoutMs), run.LatestUndo(context.Limits, context.Now));
        actions.Add(CompensateCommand(sent));
        Record(sent.CleanUp is null ? HistoryEvents.StepCompensating : HistoryEvents.CleanUpStarted, id, sent.Attempt);
    }

    private RunAction.Compensate CompensateCommand(StepState step)
    {
        var undo = run.CompensationOf(step.Id)!;
        var command = new RunAction.Compensate(step.Id, step.Attempt, TimeoutOf(undo.TimeoutMs));
        return UndoInput(step.Id, undo) is (var light, { Count: > 0 } bodies)
            ? command with
            {
                LightInput = light,
                Bodies = bodies,
            }
            : command;
    }

    /// <summary>An input and an output that each fit into a message may not fit together. The step has acted by then, so its input makes room.</summary>
    private (JsonElement? Input, IReadOnlyDictionary<string, byte[]>? Bodies) UndoInput(string id, CompensationPlan undo)
    {
        var (input, room) = (undo.Input ?? Input(id).Input, context.Limits.MaxCompensationBytes - BytesBesideUndoInput(id, undo));
        if (input is not { ValueKind: JsonValueKind.Object } members || JsonSize.AsSent(input) <= room)
            return (input, null);
        // A message escapes more characters than a stored value does.
        var parts = new LargeParts();
        return (parts.TakeMembersFrom(members, room / MostBytesOfEscape), parts.Bodies);
    }

    private const int MostBytesOfEscape = 6;

    private const string NotBegun = "no worker had started it";

    private bool IsWithdrawn(StepState step) => context.Withdrawn.Contains((step.Id, step.Attempt));

    private int BytesBesideUndoInput(string id, CompensationPlan undo) =>
        JsonSize.AsSent(undo.Input is null ? plan[id].OmittedInput : null)
        + JsonSize.AsSent(At(id).Output)
        + (At(id).Records?.Sum(record => JsonSize.AsSent(record.Value.Value) + (4 * record.Key.Length)) ?? 0);

    private bool NeedsCompensation(StepState step) =>
        step is { Status: StepStatus.Done, ReusedFrom: null } && plan[step.Id].Compensation is not null;

    /// <summary>Returns the next work to compensate, the latest first. A step's own work comes before its child runs.</summary>
    private (StepState Step, ChildState? Called)? NextToCompensate()
    {
        var called = run
            .Called.Where(one => one.Standing == CompensationState.Done)
            .OrderByDescending(one => one.EndedAt)
            .ToLookup(one => one.StepId);
        // A step that has not completed counts as the latest.
        var last = run
            .Steps.Where(s => NeedsCompensation(s) || called.Contains(s.Id))
            .OrderByDescending(s => s.CompletedAs ?? int.MaxValue)
            .ThenByDescending(s => s.EndedAt)
            .FirstOrDefault();
        return last is null ? null : (last, NeedsCompensation(last) ? null : called[last.Id].First());
    }

    private void Undo((StepState Step, ChildState? Called) next)
    {
        if (next.Called is { } called)
            CompensateChild(called);
        else
            Compensate(next.Step.Id);
    }
}
