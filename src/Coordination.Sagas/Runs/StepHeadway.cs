using Coordination.Contracts.V1;

namespace Coordination.Sagas.Runs;

/// <summary>Where the limits of a step count from, because it has made progress or a person has let it go on. Pure.</summary>
internal sealed record StepHeadway
{
    public static readonly StepHeadway None = new();

    /// <summary>
    /// A step that fails after a new call in every attempt may be repeating that call. Progress therefore excuses only one failure per interval on average,
    /// and this many at once.
    /// </summary>
    private static readonly (TimeSpan Interval, int Burst) Excused = (TimeSpan.FromMinutes(5), 10);

    /// <summary>The step's <see cref="StepState.Questions"/> when a person last answered one.</summary>
    public int AnsweredQuestions { get; init; }

    /// <summary>The answers since the step began or was last allowed to go on.</summary>
    public int Answers { get; init; }

    /// <summary>When the step was last allowed to go on.</summary>
    public DateTimeOffset? AllowedAt { get; init; }

    /// <summary>The step's <see cref="StepState.WorkedMs"/> at that time.</summary>
    public long AllowedAtWorkedMs { get; init; }

    /// <summary>The last attempt that counted as a failure.</summary>
    public int FailedAttempt { get; init; }

    /// <summary>The time up to which the failures so far have used their intervals.</summary>
    public DateTimeOffset? FailuresLastUntil { get; init; }

    /// <summary>Whether the user has limited the step's attempts or their duration. Every failed attempt then counts.</summary>
    public static bool HasOwnLimit(PlanStep step, RunLimits limits) =>
        step.TimeoutMs is not null || step.Retry is not null || limits.DefaultRetry.MaxAttempts != RunLimits.StandardAttempts;

    /// <inheritdoc cref="ExecuteStep.WorkLeftMs"/>
    public static long WorkLeftMs(StepState step)
    {
        var (headway, allowed) = (step.Headway ?? None, (long)RunLimits.WorkPerPermission.TotalMilliseconds);
        var worked = (step.WorkedMs ?? 0) - headway.AllowedAtWorkedMs;
        return headway.Answers >= RunLimits.AnswersPerPermission ? 0 : allowed - Math.Clamp(worked, 0, allowed);
    }

    public static bool AsksForMoreWork(InputRequired? question) =>
        question is { AnswerIsProgress: true, QuestionId: var id } && id.StartsWith(TreeWait.MoreWorkPrefix, StringComparison.Ordinal);

    /// <summary>Whether the step can have used up what it was allowed, by the host's own count and clock.</summary>
    public static bool MayNeedPermission(StepState step, DateTimeOffset now) =>
        step.Headway?.Answers >= RunLimits.AnswersPerPermission
        || now - (step.Headway?.AllowedAt ?? step.StartedAt) >= RunLimits.WorkPerPermission;

    public StepHeadway Allowed(StepState step, DateTimeOffset now) =>
        this with
        {
            Answers = 0,
            AllowedAt = now,
            AllowedAtWorkedMs = step.WorkedMs ?? 0,
        };

    /// <summary>Whether a call that succeeded in this attempt excuses the earlier failures.</summary>
    public bool Excuses(int progressAttempt, DateTimeOffset now) =>
        progressAttempt > FailedAttempt && !(FailuresLastUntil > now + Excused.Interval * Excused.Burst);

    public StepHeadway AfterFailure(int attempt, DateTimeOffset now) =>
        this with
        {
            FailedAttempt = attempt,
            FailuresLastUntil = (FailuresLastUntil > now ? FailuresLastUntil : now) + Excused.Interval,
        };
}
