using System.ComponentModel;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Sagas.Runs;

/// <summary>
/// Implements the whole lifecycle of a run as pure functions. No clock, no randomness, no I/O; the same state, message and context
/// always give the same decision.
/// <list type="number">
/// <item>A step is sent to its agent type as soon as all its dependencies are done; independent steps run in parallel.</item>
/// <item>A step with locks is sent only when all of them are granted, and keeps them until it ends.</item>
/// <item>A step with several agents is done when their outputs agree. If they differ, or if a step needs a decision first, voters decide.</item>
/// <item>A failed attempt is retried with backoff (full jitter) as its policy allows. If an optional step fails permanently, only
/// its dependents are skipped.</item>
/// <item>When any other step fails permanently before the pivot is done, or the run is cancelled or its deadline passes, running steps are stopped;
/// then the completed steps that have a compensation are compensated one at a time, in reverse order, each followed by its child runs.</item>
/// <item>A step with a clean-up that ends without a result is cleaned up, before any compensation and even if the run goes on.</item>
/// <item>Once the pivot is done, or a child run has passed its own, nothing is compensated: transient failures are retried until the deadline, a permanent one leaves
/// the run partial.</item>
/// <item>Whatever happens, one terminal event is published, at the latest <see cref="RunLimits.ExpiredWindow"/> after the deadline.</item>
/// </list>
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RunRules
{
    /// <summary>Starts a run whose plan has passed <see cref="PlanCheck"/>.</summary>
    public static Decision Start(SubmitRun submission, RunContext context) => Start(submission, context, rerun: null);

    /// <summary>Starts a run, with the reused steps of <paramref name="rerun"/> already done, or with the steps that <paramref name="continuation"/> takes over.</summary>
    internal static Decision Start(SubmitRun submission, RunContext context, Rerun? rerun, Continuation? continuation = null)
    {
        var plan = SeveralAgents.Expand(InputSources.AsDependencies(submission.Plan));
        var deadline = plan.DeadlineMs is { } ms ? TimeSpan.FromMilliseconds(ms) : context.Limits.DefaultDeadline;
        if (context.Latest - context.Now is { } left && (left < deadline || plan is { InheritDeadline: true, DeadlineMs: null }))
            deadline = left > TimeSpan.FromMilliseconds(1) ? left : TimeSpan.FromMilliseconds(1);
        var startAt = StartTime.Of(submission, context.Now);
        var decider = new RunDecider(
            new RunState
            {
                RunId = submission.RunId,
                Plan = plan,
                PlanHash = PlanHash.Of(submission.Plan),
                Requester = submission.Requester,
                Steps =
                [
                    .. plan.Steps.Select(s => new StepState
                    {
                        Id = s.Id,
                        AgentType = s.AgentType,
                        OriginalRootId = context.OriginalRootId,
                    }),
                ],
                StartedAt = context.Now,
                DeadlineAt = startAt + deadline,
                Locks = RunDecider.InitialLocks(plan, context),
            },
            context
        );
        decider.Record(
            HistoryEvents.Accepted,
            data:
            [
                ("plan", plan.Name),
                ("requester", submission.Requester),
                ("source", rerun?.Request.SourceRunId.ToString()),
                ("continues", continuation?.Source.Run.RunId.ToString()),
                ("warning", context.Warning),
            ]
        );
        decider.Reuse(rerun?.Reused ?? []);
        if (continuation is not null)
            decider.TakeOver(continuation);
        decider.Publish(new RunAccepted { RunId = submission.RunId, DeadlineMs = (long)deadline.TotalMilliseconds });
        if (context.IsQueued)
            decider.WaitForEarlierTurns();
        else if (context.FullLimit is { } limit)
            decider.WaitForAdmission(limit, startAt);
        else if (startAt > context.Now)
            decider.WaitForStart(startAt);
        else
            decider.Begin();
        return decider.Decide(before: null);
    }

    /// <summary>
    /// Handles any message of a run, at any time and in any order. A stale or invalid message leaves the run unchanged and is reported in <see cref="Decision.Refusal"/>.
    /// </summary>
    public static Decision Decide(RunState state, IRunMessage message, RunContext context)
    {
        var current = context.Pause is { } paused && state.IsActive ? RunClock.After(state, paused) : state;
        var decider = new RunDecider(current, context);
        if (context.DeadlineAfterHold is { } deadline)
            decider.OutlastHold(deadline);
        switch (message)
        {
            case SubmitRun submission:
                decider.Submitted(submission);
                break;
            case StepCompleted completed when decider.IsCurrent(completed, StepStatus.Dispatched):
                decider.Worked(completed.StepId, completed.WorkedMs);
                decider.StepCompleted(completed);
                break;
            case StepFailed failed when decider.IsCurrent(failed, StepStatus.Dispatched):
                decider.Worked(failed.StepId, failed.WorkedMs);
                if (!decider.IsForAnother(failed))
                    decider.AttemptFailed(failed);
                break;
            case StepFailed failed when decider.IsCurrent(failed, StepStatus.Compensating):
                decider.Worked(failed.StepId, failed.WorkedMs);
                if (!decider.IsForAnother(failed))
                    decider.CompensationFailed(
                        failed.StepId,
                        failed.Class,
                        failed.Reason,
                        failed.Detail,
                        failed.IncidentId,
                        failed.RetryAfterMs
                    );
                break;
            case StepCompensated compensated when decider.IsCurrent(compensated, StepStatus.Compensating):
                decider.Worked(compensated.StepId, compensated.WorkedMs);
                decider.StepCompensated(compensated);
                break;
            case InputRequired question when decider.IsCurrent(question, StepStatus.Dispatched):
                decider.Worked(question.StepId, question.WorkedMs);
                decider.InputRequired(question);
                break;
            case InputAnswered answer when decider.IsOpen(answer):
                decider.InputAnswered(answer);
                break;
            case RunBallotDecided decided when decider.IsVotedOn(decided):
                decider.BallotDecided(decided);
                break;
            case StepProgress progress:
                decider.Progress(progress);
                break;
            case CancelRun cancel when !state.IsTerminal:
                decider.CancelRequested(cancel);
                break;
            case UndoRun undo:
                decider.UndoRequested(undo);
                break;
            case RecordReversal reversal:
                decider.ReversalRecorded(reversal);
                break;
            case InputAnswered answer when decider.IsSettled(answer):
                decider.DoubtSettled(answer);
                break;
            case RunTimerDue { Kind: ReplayPause.NoticeKind } notice:
                decider.ChildHeld(notice);
                break;
            case RunTimerDue { Kind: CustomerHolds.NoticeKind }:
                break;
            case RunTimerDue { Kind: ConversationTurns.WakeKind }:
                decider.EarlierTurnsEnded();
                break;
            case RunTimerDue { Kind: RunQueues.WakeKind }:
                decider.WokenInQueue();
                break;
            case RunTimerDue due:
                decider.TimerDue(due);
                break;
            default:
                decider.Stale(message);
                break;
        }
        return decider.Decide(state);
    }
}
