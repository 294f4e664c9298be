using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Sagas.Runs;

/// <summary>Handles one message of a run and collects the next state and the actions. An instance serves one decision.</summary>
internal sealed partial class RunDecider(RunState state, RunContext context)
{
    private readonly List<RunAction> actions = [];
    private readonly List<StepTransition> stepTransitions = [];
    private readonly PlanIndex plan = PlanIndex.Of(state.Plan);
    private RunState run = state;
    private RunTimer? fired;
    private (string StepId, long Waited, long Worked)? times;
    private string? refusal;
    private string? refusalDetail;

    public Decision Decide(RunState? before)
    {
        ReleaseUnneeded();
        ReleaseIfInactive();
        if (refusal is null)
        {
            LimitQuestions();
            ScheduleCleanUps();
            NotifyParent();
        }
        actions.AddRange(RunTimers.Changes(before, run, fired, context.Now, context.Pause?.MinDelay ?? TimeSpan.Zero));
        return new Decision
        {
            Next = run,
            Actions = actions,
            Refusal = refusal,
            RefusalDetail = refusalDetail,
            NeedsChildren = needsChildren,
            NeedsPlaces = needsPlaces,
            NeededJournals = neededJournals,
            StepTransitions = stepTransitions,
            PausedFor = pausedFor,
            OutlastsHold = outlastsHold,
            Outputs = finalOutputs,
        };
    }

    public bool IsCurrent(IStepMessage message, StepStatus status) =>
        run.IsActive && run.Find(message.StepId) is { } step && step.Status == status && step.Attempt == message.Attempt;

    public bool IsOpen(InputAnswered answer) =>
        !run.IsTerminal
        && run.Find(answer.StepId) is { Status: StepStatus.InputWait or StepStatus.Dispatched or StepStatus.RetryWait } step
        && run.Ending is null
        && step.Question?.QuestionId == answer.QuestionId;

    /// <summary>A second submission of the same run.</summary>
    public void Submitted(SubmitRun submission)
    {
        if (PlanHash.Of(submission.Plan) == run.PlanHash)
        {
            Publish(
                new RunAccepted
                {
                    RunId = run.RunId,
                    JoinedRunId = run.RunId,
                    DeadlineMs = (long)(run.DeadlineAt - run.StartedAt).TotalMilliseconds,
                }
            );
            Record(HistoryEvents.Joined, data: [("requester", submission.Requester)]);
            return;
        }
        var detail = $"run {run.RunId} was submitted before with another plan; use a new run id for new work";
        Refuse(ReasonCode.IdempotencyConflict, detail);
        Publish(
            new RunRejected
            {
                RunId = run.RunId,
                Reason = ReasonCode.IdempotencyConflict,
                Problems =
                [
                    new Problem
                    {
                        Code = ReasonCode.IdempotencyConflict,
                        Path = "runId",
                        Message = detail,
                    },
                ],
            }
        );
    }

    public void CancelRequested(CancelRun cancel)
    {
        Record(
            HistoryEvents.CancelRequested,
            data: [("by", cancel.RequestedBy), ("note", cancel.Note), ("force", cancel.Force is true ? "true" : null)]
        );
        if (run.Ending is null)
            BeginEnding(RunStatus.Cancelled, ReasonCode.Cancelled, cancel.RequestedBy, context.Limits.StopGrace);
        actions.Add(new RunAction.StopChildren(StepId: null, Called: false, cancel.Force is true));
        if (cancel.Force is true)
            ForceStop();
        ContinueEnding();
    }

    public void TimerDue(RunTimerDue due)
    {
        if (RunTimer.Parse(due.Kind) is not { } kind)
        {
            Refuse(ReasonCode.ContractInvalid, $"unknown timer kind '{due.Kind}'");
            return;
        }
        var timer = new RunTimer(kind, due.StepId, due.Attempt);
        if (kind == RunTimerKind.Called)
        {
            fired = timer;
            ChildChanged();
            return;
        }
        if (kind == RunTimerKind.Lock)
        {
            LocksChanged();
            return;
        }
        // The timer became obsolete in transit: the event it waited for has happened.
        if (!RunTimers.Of(run).TryGetValue(timer, out var at))
            return;
        if (context.Pause is not null && at > context.Now)
        {
            // The run was paused meanwhile, so reschedule the timer.
            fired = timer;
            return;
        }
        if (context.IsNotDue)
        {
            Refuse(ReasonCode.ContractInvalid, $"timer '{due.Kind}' is not due yet");
            return;
        }
        fired = timer;
        switch (kind)
        {
            // Only clean-ups are left, and their delay must not undo the run's work.
            case RunTimerKind.Deadline when run.Ending is null && run.Steps.All(s => s.EndedAt is not null):
                FinishForward();
                break;
            case RunTimerKind.Deadline:
                DeadlinePassed();
                break;
            case RunTimerKind.Start:
                StartTimeReached();
                break;
            case RunTimerKind.Window:
                WindowEnded();
                break;
            case RunTimerKind.Stop:
                ForceStop();
                ContinueEnding();
                break;
            case RunTimerKind.Timeout:
                TimedOut(At(due.StepId!));
                break;
            case RunTimerKind.Hold:
                HoldLimitPassed(due.StepId);
                break;
            case RunTimerKind.Look:
                PollFirst();
                break;
            case RunTimerKind.Retry when At(due.StepId!).Status == StepStatus.RetryWait:
                Dispatch(due.StepId!);
                Advance();
                break;
            case RunTimerKind.Retry when IsDeferred(At(due.StepId!)) && run.Steps.Any(IsBeingCompensated):
                Update(due.StepId!, s => s with { WaitEndsAt = context.Now + FirstCompensationBackoff });
                break;
            case RunTimerKind.Retry:
                Compensate(due.StepId!);
                break;
            // The raise of a budget fires this timer early.
            case RunTimerKind.Question when At(due.StepId!).Status == StepStatus.BallotWait && context.Now < run.DeadlineAt:
                AskForBallotAgain(due.StepId!);
                break;
            // The host's estimate of the database's clock may lag behind the timer.
            case RunTimerKind.Question when at >= run.DeadlineAt || context.Now >= run.DeadlineAt:
                DeadlinePassed();
                break;
            case RunTimerKind.Question when At(due.StepId!).ResumesAt is not null:
                ResumeWithOpenQuestion(due.StepId!);
                break;
            case RunTimerKind.Question when IsDefaultDue(At(due.StepId!)):
                ApplyDefault(At(due.StepId!));
                break;
            case RunTimerKind.Question:
                Fail(
                    due.StepId!,
                    ReasonCode.DeadlineExceeded,
                    LimitDetails.Unanswered(At(due.StepId!).Question?.DeadlineMs),
                    incidentId: null
                );
                Advance();
                break;
        }
    }

    /// <summary>A message for an attempt, a question or a run that is over: recorded, and without effect (STA-03).</summary>
    public void Stale(IRunMessage message)
    {
        var (stepId, attempt) = message switch
        {
            IStepMessage step => (step.StepId, step.Attempt),
            InputAnswered answer => (answer.StepId, (int?)null),
            RunBallotDecided decided => (decided.StepId, null),
            _ => ((string?)null, (int?)null),
        };
        if (stepId is not null && run.Find(stepId) is null)
        {
            Refuse(ReasonCode.ContractInvalid, $"the plan has no step '{stepId}'");
            return;
        }
        var now =
            stepId is not null && !run.IsTerminal
                ? $"step '{stepId}' is {RunJson.NameOf(At(stepId).Status)} at attempt {At(stepId).Attempt}"
                : $"the run is {RunJson.NameOf(run.Status)}";
        Refuse(
            ReasonCode.StaleGeneration,
            $"{message.GetType().Name}{(attempt is null ? "" : $" of attempt {attempt}")} came too late: {now}"
        );
        Record(HistoryEvents.Stale, stepId, attempt, [("message", message.GetType().Name), ("reason", ReasonCode.StaleGeneration)]);
    }

    public void Publish(IRunMessage message) => actions.Add(new RunAction.Publish(message));

    public void Record(string type, string? stepId = null, int? attempt = null, (string Name, string? Value)[]? data = null)
    {
        run = run with { HistoryCount = run.HistoryCount + 1 };
        var particulars = (data ?? []).Where(d => d.Value is not null).ToDictionary(d => d.Name, d => d.Value!, StringComparer.Ordinal);
        // The first history entry after a step's reply carries that attempt's times.
        if (times is { } taken && taken.StepId == stepId)
        {
            particulars["waitedMs"] = $"{taken.Waited}";
            particulars["workedMs"] = $"{taken.Worked}";
            times = null;
        }
        actions.Add(new RunAction.Record(new HistoryEntry(run.HistoryCount, type, stepId, attempt, particulars)));
    }

    private void Refuse(string reason, string detail) => (refusal, refusalDetail) = (reason, detail);

    private StepState At(string id) => run.Steps[plan.PositionOf(id)];

    private StepState Update(string id, Func<StepState, StepState> change)
    {
        var changed = change(At(id));
        if (changed.Status != At(id).Status)
            stepTransitions.Add(new StepTransition(id, At(id).Status, changed.Status));
        if (changed.Wait is not null && (changed.Status, changed.Attempt) != (At(id).Status, At(id).Attempt))
            changed = changed with { Wait = null };
        if (changed is { QuestionEndsAt: not null, Status: not StepStatus.InputWait })
            changed = changed with { QuestionEndsAt = null };
        if (changed is { ResumesAt: not null, Status: not StepStatus.InputWait })
            changed = changed with { ResumesAt = null };
        if (changed is { CleanUp.InDoubt: true, InDoubt: false })
            changed = changed with { InDoubt = true };
        if (changed.Carried is not null && HasWithdrawnQuestion(changed))
            changed = changed with { Carried = null, Question = null };
        if (changed is { AskedAt: not null, Question: null })
            changed = changed with { AskedAt = null };
        run = run with { Steps = run.Steps.SetItem(plan.PositionOf(id), changed) };
        return changed;
    }

    /// <summary>Returns the outputs that the step's input is taken from.</summary>
    private Dictionary<string, JsonElement> SourcesOf(string id)
    {
        var outputs = new Dictionary<string, JsonElement>(StringComparer.Ordinal);
        foreach (var source in plan[id].InputFrom?.Values ?? [])
        {
            if (run.Find(StepInput.Split(source).StepId) is { Output: { } output } step)
                outputs[step.Id] = output;
        }
        return outputs;
    }

    private int StoredBytes => run.Steps.Sum(s => s.StoredBytes);
}
