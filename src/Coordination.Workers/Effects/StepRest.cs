using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>Whether a step that ends with an error only has to wait.</summary>
internal static class StepRest
{
    /// <summary>
    /// A call may be made again later, or the agent's own code was refused by a target that has said when to come again. Null: the step has failed. What undoing waits for the
    /// run has to know: it does not hold its end for it.
    /// </summary>
    public static Wait.Backoff? After(Exception error, AgentOptions options, SessionSettings settings, DateTimeOffset now)
    {
        if (settings.Order.Compensating)
        {
            return null;
        }

        var (pause, why) =
            PutOff(error) is { } failure ? (failure.RetryAfter, failure.Message)
            : error is TransientFailure
            || SdkErrors.CauseWithStatus(error) is null
            || FailureClassifier.Classify(error, options).Class != FailureClass.Transient
                ? (null, "")
            // Longer from time to time: a target that asks for a second for ever is not called each second for ever.
            : (
                TargetWishes.Left + RetryDelays.After((int)Math.Min(settings.Epoch, 30), null, settings.Jitter()),
                "a service that it calls asked it to retry later"
            );
        return pause is not { } wait || (settings.DeadlineIsOfRun && now + wait >= settings.Deadline)
            ? null
            : new Wait.Backoff(now + wait, why);
    }

    /// <summary>The backoff that an error is or wraps: a failure whose call may be made again after a known time.</summary>
    public static EffectFailure? PutOff(Exception error) =>
        error switch
        {
            EffectFailure { Retryable: true, RetryAfter: not null } failure => failure,
            AggregateException several when several.Flatten().InnerExceptions.Select(PutOff).ToList() is var all && !all.Contains(null) =>
                all[0],
            { InnerException: { } inner } and not EffectFailure => PutOff(inner),
            _ => null,
        };
}
