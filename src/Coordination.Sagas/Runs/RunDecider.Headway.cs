using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Sagas.Runs;

// Progress is no failure: what successful calls and people's answers change about a step's limits.
internal sealed partial class RunDecider
{
    /// <summary>The step whose attempt has timed out after progress, in the current message.</summary>
    private string? excusedTimeout;

    /// <summary>Handles a worker's report of a failed attempt. A timeout after progress does not count, and progress excuses earlier failures.</summary>
    public void AttemptFailed(StepFailed failed)
    {
        var id = failed.StepId;
        if (failed.ProgressAttempt is { } progress && IsRetryable(failed.Class) && !StepHeadway.HasOwnLimit(plan[id], context.Limits))
        {
            var headway = At(id).Headway ?? StepHeadway.None;
            if (headway.Excuses(progress, context.Now))
                Update(id, s => s with { Failures = 0 });
            if (progress == failed.Attempt && HasTimedOut(failed))
                excusedTimeout = id;
            else
                Update(id, s => s with { Headway = headway.AfterFailure(failed.Attempt, context.Now) });
        }
        StepFailed(id, failed.Class, failed.Reason, failed.Detail, failed.IncidentId, failed.RetryAfterMs);
    }

    /// <summary>A worker also ends an attempt shortly before its timeout, if the next call would not fit.</summary>
    private bool HasTimedOut(StepFailed failed) =>
        failed.Class == FailureClass.Timeout
        || (failed.Reason == ReasonCode.DeadlineExceeded && failed.WorkedMs >= context.Limits.DefaultTimeout.TotalMilliseconds / 2);

    /// <summary>Each round is an attempt with history entries, so the delay grows, and a worker cannot make the host spin.</summary>
    private static long MinDelayMs(StepState step) => step.Attempt * 10L;

    /// <summary>Returns the limit that keeps a step from asking a new question; null if it may ask.</summary>
    private string? QuestionLimit(StepState step, InputRequired question)
    {
        var limit = context.Limits.MaxQuestions;
        if (IsHold(question.QuestionId))
            return (step.ReplayHolds ?? 0) >= limit ? LimitDetails.Holds(limit) : null;
        if (question.AnswerIsProgress is not true)
            return step.Questions >= limit ? LimitDetails.Questions(limit) : null;
        return step.Questions - (step.Headway?.AnsweredQuestions ?? 0) >= limit ? LimitDetails.QuestionsInARow(limit) : null;
    }

    /// <summary>Counts the answer to the step's open question. Only a person's answer lifts a limit, because a step chooses its own defaults.</summary>
    private StepHeadway? HeadwayAfter(StepState step, JsonElement answer, bool isByPerson)
    {
        if (step.Question?.AnswerIsProgress is not true)
            return step.Headway;
        var headway = step.Headway ?? StepHeadway.None;
        headway = headway with
        {
            Answers = headway.Answers + 1,
            AnsweredQuestions = isByPerson ? step.Questions : headway.AnsweredQuestions,
        };
        return isByPerson && StepHeadway.AsksForMoreWork(step.Question) && answer.ValueKind == JsonValueKind.True
            ? headway.Allowed(step, context.Now)
            : headway;
    }

    /// <summary>A worker cannot tell whether the run's budgets only warn, so it asks in any case. A premature question goes to a person.</summary>
    private bool IsAllowedByBudget(StepState step) => context.HasEnforcedBudget && StepHeadway.MayNeedPermission(step, context.Now);

    private void GoOnUnderBudget(string id)
    {
        Update(id, s => s with { Status = StepStatus.InputWait, Headway = (s.Headway ?? StepHeadway.None).Allowed(s, context.Now) });
        Dispatch(id);
    }
}
