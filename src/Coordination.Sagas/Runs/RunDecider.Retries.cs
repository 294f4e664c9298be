using System.Collections.Immutable;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Sagas.Runs;

// Retries: whether an attempt is repeated, and after what backoff.
internal sealed partial class RunDecider
{
    private bool MayRetry(StepState step, string failureClass)
    {
        var mandatory = plan[step.Id].Optional is not true;
        return IsRetryable(failureClass) && (step.Failures + 1 < PolicyOf(step.Id).MaxAttempts || (mandatory && IsPivotPassed()));
    }

    /// <summary>Adds the limits that made a retryable failure final to its detail.</summary>
    private string? WithLimits(string id, string failureClass, string reason, string? detail)
    {
        // A worker refuses a call that would outlast the attempt, and reports that as a transient failure.
        var hasRefusedCall = (failureClass, reason) is (FailureClass.Transient, ReasonCode.DeadlineExceeded) && !At(id).InDoubt;
        if (failureClass == FailureClass.Timeout || hasRefusedCall)
        {
            // The run's deadline shortens the timeout of its last attempts.
            var limit =
                context.Now >= run.DeadlineAt
                    ? LimitDetails.Deadline(run.DeadlineAt)
                    : LimitDetails.Timeout(TimeoutOf(plan[id].TimeoutMs), plan[id].TimeoutMs is not null);
            detail = LimitDetails.After(detail, limit);
        }
        return IsRetryable(failureClass)
            ? LimitDetails.After(detail, LimitDetails.Attempts(PolicyOf(id).MaxAttempts, plan[id].Retry is not null))
            : detail;
    }

    /// <summary>Delays the last attempt, because quick retries would all hit the same outage. It does not apply if the plan has a retry policy.</summary>
    private long? BeforeLast(string id) =>
        plan[id].Retry is null && At(id).Failures + 2 == context.Limits.DefaultRetry.MaxAttempts
            ? (long)(context.Limits.OutageAllowance.TotalMilliseconds * (1 + context.Jitter / 2))
            : null;

    // An unrequested "cancelled" means that the worker abandoned the attempt, not the step.
    private static bool IsRetryable(string failureClass) =>
        failureClass is FailureClass.Transient or FailureClass.Timeout or FailureClass.Cancelled;

    private void RetryLater(
        string id,
        StepStatus wait,
        RetryPolicy policy,
        string reason,
        string? detail,
        string? incidentId,
        long? retryAfterMs = null
    )
    {
        var failed = At(id);
        // Add jitter even to a requested delay. Otherwise all steps that were rejected together would retry together.
        var delay = Milliseconds(retryAfterMs ?? 0) + RetryDelay(policy, failed.Failures + 1);
        Wait(id, wait, delay, failed.Failures + 1, reason, detail, incidentId);
    }

    private void Wait(string id, StepStatus wait, TimeSpan delay, int failures, string reason, string? detail, string? incidentId)
    {
        var step = Update(
            id,
            s => s.WithFailure(reason, detail, incidentId) with { Status = wait, Failures = failures, WaitEndsAt = context.Now + delay }
        );
        Record(
            wait == StepStatus.RetryWait ? HistoryEvents.StepRetry
                : step.CleanUp is null ? HistoryEvents.CompensationRetry
                : HistoryEvents.CleanUpRetry,
            id,
            step.Attempt,
            [("reason", reason), ("detail", detail), ("incident", incidentId), ("delayMs", $"{delay.TotalMilliseconds:0}")]
        );
    }

    private TimeSpan RetryDelay(RetryPolicy policy, int failures)
    {
        var standard = context.Limits.DefaultRetry;
        var first = policy.BaseDelayMs ?? standard.BaseDelayMs ?? 200;
        var cap = policy.MaxDelayMs ?? standard.MaxDelayMs ?? 20_000;
        if (failures >= policy.MaxAttempts)
        {
            // After the pivot, retries continue past the policy's attempts until the deadline. A policy without backoff must not become a busy loop.
            first = Math.Max(first, standard.BaseDelayMs ?? 200);
            cap = Math.Max(cap, standard.MaxDelayMs ?? 20_000);
        }
        var ceiling = Backoff.After(failures - 1, TimeSpan.FromMilliseconds(first), TimeSpan.FromMilliseconds(cap));
        return TimeSpan.FromMilliseconds(ceiling.TotalMilliseconds * context.Jitter);
    }

    /// <summary>Redispatches a step or a compensation whose agent could not read the input to an agent with another contract. Each contract is tried once.</summary>
    public bool IsForAnother(StepFailed failed)
    {
        var (step, isCompensation) = (plan[failed.StepId], At(failed.StepId).Status == StepStatus.Compensating);
        var mayRedispatch = isCompensation
            ? At(step.Id).CleanUp is null && step.Compensation!.AgentType == step.AgentType
            : run.Ending is null;
        if (failed.Contract is not { } unread || !mayRedispatch || step.Contract is not null)
            return false;
        ImmutableArray<string> all = [.. At(failed.StepId).Unread ?? [], unread];
        if (context.Contracts.Except(all, StringComparer.Ordinal).Order(StringComparer.Ordinal).FirstOrDefault() is not { } other)
            return false;
        Update(failed.StepId, s => s with { Contract = other, Unread = all });
        Wait(
            failed.StepId,
            isCompensation ? StepStatus.CompensationWait : StepStatus.RetryWait,
            TimeSpan.Zero,
            At(failed.StepId).Failures,
            failed.Reason,
            failed.Detail,
            failed.IncidentId
        );
        return true;
    }

    /// <summary>Retries a step that reached an incompatible worker. This is not a failure, because a compatible worker may exist or start later.</summary>
    private void WaitForAnother(string id, StepStatus wait, string reason, string? detail, string? incidentId)
    {
        var delay = Backoff.After(At(id).Attempt - 1, FirstAnother, LastAnother) * (0.5 + context.Jitter);
        Wait(id, wait, delay, At(id).Failures, reason, detail, incidentId);
    }

    private static readonly TimeSpan FirstAnother = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LastAnother = TimeSpan.FromMinutes(2);

    private RetryPolicy PolicyOf(string id) => plan[id].Retry ?? context.Limits.DefaultRetry;
}
