using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Sagas.Runs;

// Polls of attempts whose result has not arrived.
internal sealed partial class RunDecider
{
    /// <summary>Half the default retention of closed claims, from which a run learns how long stops have paused its child runs.</summary>
    private static readonly TimeSpan SuspendedPollInterval = TimeSpan.FromHours(12);

    /// <summary>
    /// Polls an attempt without a result. Waiting for a worker is not a failure, and a worker enforces the timeout of what it claims, so the run checks only for a lost
    /// command or result. For external workers, which do not claim commands, the run enforces the timeout itself.
    /// </summary>
    private void TimedOut(StepState step)
    {
        var poll = context.Poll;
        var compensating = step.Status == StepStatus.Compensating;
        switch (poll.State)
        {
            case AttemptState.Queued:
                actions.Add(new RunAction.Leave(compensating ? CompensateCommand(step) : Command(step, Input(step.Id).Input!.Value)));
                SchedulePoll(step, context.Now + context.Limits.PollInterval);
                break;
            case AttemptState.Claimed when step.Wait?.Reason is WaitReason.Message or WaitReason.ChildRuns or WaitReason.Sleep:
                // The attempt gets a timer of its own, which WaitSweep fires early if the attempt ends.
                Update(step.Id, s => s with { LookBy = null, LookAt = context.Now + SuspendedPollInterval });
                break;
            case AttemptState.Claimed:
                SchedulePoll(step, context.Now + context.Limits.PollInterval);
                break;
            case AttemptState.Over when poll.Since < context.Limits.PollInterval:
                SchedulePoll(step, context.Now + context.Limits.PollInterval - poll.Since);
                break;
            case AttemptState.Over:
                AnswerLost(step, compensating);
                break;
            case AttemptState.Withdrawn:
                AskAgain(step);
                break;
            case AttemptState.Held:
                SchedulePoll(step, context.Now + context.Limits.PollInterval);
                break;
            case AttemptState.Sent when poll.Until > context.Now:
                SchedulePoll(step, poll.Until.Value);
                break;
            case AttemptState.Unknown when step.SentAt + TimeOf(step) + context.Limits.QueueAllowance is { } end && end > context.Now:
                SchedulePoll(step, end);
                break;
            default:
                var agentType = compensating ? run.CompensationOf(step.Id)!.AgentType : plan[step.Id].AgentType;
                actions.Add(new RunAction.CancelStep(step.Id, step.Attempt, agentType, Force: true));
                Unanswered(
                    step.Id,
                    compensating,
                    FailureClass.Timeout,
                    ReasonCode.DeadlineExceeded,
                    "the attempt timed out without a result"
                );
                break;
        }
    }

    /// <summary>Polls one attempt. If another is due, the timer fires again immediately.</summary>
    private void PollFirst()
    {
        var first = RunTimers.NextToPoll(run);
        foreach (var ended in run.Steps.Where(step => step.LookBy is not null && !RunTimers.IsUnderWay(step)))
            Update(ended.Id, s => s with { LookBy = null });
        if (first is not null)
            TimedOut(first);
    }

    private TimeSpan TimeOf(StepState step) =>
        TimeoutOf(step.Status == StepStatus.Compensating ? run.CompensationOf(step.Id)!.TimeoutMs : plan[step.Id].TimeoutMs);

    private void SchedulePoll(StepState step, DateTimeOffset at) =>
        Update(step.Id, s => s.LookBy is null ? s with { LookAt = at } : s with { LookBy = WithinStartLimit(s, at) });

    /// <summary>Handles a lost result. The step did not fail, so it resumes from its journal regardless of the retry policy, a limited number of times.</summary>
    private void AnswerLost(StepState step, bool compensating)
    {
        if (context.Poll.Parked is { } parked)
            Unanswered(step.Id, compensating, FailureClass.Permanent, parked.Reason, parked.Detail);
        else if (step.Failures + 1 < MaxLost && (compensating || run.Ending is null))
            RetryLater(
                step.Id,
                compensating ? StepStatus.CompensationWait : StepStatus.RetryWait,
                context.Limits.DefaultRetry,
                ReasonCode.DeadlineExceeded,
                Lost,
                incidentId: null
            );
        else
            Unanswered(step.Id, compensating, FailureClass.Transient, ReasonCode.DeadlineExceeded, Lost);
    }

    private const int MaxLost = 3;
    private const string Lost = "the attempt ended, but its result did not arrive";

    private void Unanswered(string id, bool compensating, string failureClass, string reason, string detail)
    {
        // An earlier reason IN_DOUBT would make this doubt look like a worker's report, which the failure replaces.
        Update(id, s => s with { InDoubt = true, Reason = reason });
        if (compensating)
            CompensationFailed(id, failureClass, reason, detail, incidentId: null);
        else
            StepFailed(id, failureClass, reason, detail, incidentId: null);
    }
}
