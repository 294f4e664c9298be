using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>Decides whether an error suspends the step for a backoff instead of failing it.</summary>
internal static class StepBackoff
{
    /// <summary>
    /// Returns the backoff if a call may be retried later, or if a target refused the agent's own request with <c>Retry-After</c>; null if the step
    /// has failed. A compensation never backs off here: the run must learn of its failure, because the run does not delay its end for it.
    /// </summary>
    public static Wait.Timed? After(Exception error, AgentOptions options, SessionSettings settings, DateTimeOffset now)
    {
        if (settings.Command.Compensating)
        {
            return null;
        }

        var (pause, why) =
            BackoffIn(error) is { } failure ? (failure.RetryAfter, failure.Message)
            // Nobody else could send the step's submission again.
            : error is AdmissionException refusal
                ? (refusal.RetryAfter + RetryDelays.After((int)Math.Min(settings.Epoch, 30), null, settings.Jitter()), refusal.Message)
            : error is TransientFailure
            || SdkErrors.CauseWithStatus(error) is null
            || FailureClassifier.Classify(error, options).Class != FailureClass.Transient
                ? (null, "")
            // The delay grows with every resume, so that a target that always asks for one second is not called every second forever.
            : (
                RetryAfterHints.Left + RetryDelays.After((int)Math.Min(settings.Epoch, 30), null, settings.Jitter()),
                "a service that it calls asked it to retry later"
            );
        // A run retries a step after a transient failure, but a ballot asks only once.
        if (
            pause is null
            && settings is { Command: VoteCommand, Epoch: < RetryDelays.CallsOfVote }
            && FailureClassifier.Classify(error, options).Class == FailureClass.Transient
        )
        {
            (pause, why) = (
                settings.VoteBackoff((int)settings.Epoch, RetryDelays.CallsOfVote, now),
                "the voter has failed, and will retry"
            );
        }

        return pause is not { } wait || (settings.DeadlineIsOfRun && now + wait >= settings.Deadline) ? null
            : BackoffIn(error)?.Obstacle is { } obstacle ? new Wait.Backend(now + wait, obstacle)
            : new Wait.Backoff(now + wait, why);
    }

    /// <summary>The backoff that an error is or wraps: a failure whose call may be made again after a known time.</summary>
    public static EffectFailure? BackoffIn(Exception error) =>
        error switch
        {
            EffectFailure { Retryable: true, RetryAfter: not null } failure => failure,
            AggregateException several
                when several.Flatten().InnerExceptions.Select(BackoffIn).ToList() is var all && !all.Contains(null) => all[0],
            { InnerException: { } inner } and not EffectFailure => BackoffIn(inner),
            _ => null,
        };
}
