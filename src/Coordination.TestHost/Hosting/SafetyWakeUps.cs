using System.Globalization;
using Coordination.Contracts.V1;

namespace Coordination.TestHost;

/// <summary>A waiting step also resumes at intervals, only to check whether it can go on. Skipping passes over the checks that would find nothing new.</summary>
internal static class SafetyWakeUps
{
    private const string NextPeriod = "next period at ";

    /// <summary>The interval at which a step with an open question checks for messages and child runs, once it has stopped growing.</summary>
    private static readonly (TimeSpan Min, TimeSpan Max) QuestionPoll = (TimeSpan.FromMinutes(4.5), TimeSpan.FromMinutes(5));

    /// <summary>The last attempt may have missed what happened this recently.</summary>
    private static readonly TimeSpan Recent = TimeSpan.FromMinutes(2);

    /// <summary>Moves such a check to the earliest time at which the step's situation changes by itself.</summary>
    public static PendingWork Postpone(PendingWork work, WaitingStep? step, DateTimeOffset now)
    {
        DateTimeOffset?[] ends = (work, step) switch
        {
            ({ Kind: WorkKind.Claim }, { Reason: WaitReason.Budget or WaitReason.Paused }) => [step.EndsAt, PeriodEnd(step)],
            ({ Timer: "question" }, { QuestionEndsAt: not null }) when IsFutilePoll(work.DueAt - now, step, now) =>
            [
                step.QuestionEndsAt,
                step.NextTimeout,
            ],
            _ => [work.DueAt],
        };
        var first = ends.Min() ?? DateTimeOffset.MaxValue;
        return first > work.DueAt ? work with { DueAt = first } : work;
    }

    private static bool IsFutilePoll(TimeSpan dueIn, WaitingStep step, DateTimeOffset now) =>
        step is { Status: "input-wait", IsHeld: false }
        && dueIn > QuestionPoll.Min
        && dueIn <= QuestionPoll.Max
        && !(step.LastArrival > now - Recent);

    private static DateTimeOffset? PeriodEnd(WaitingStep step) =>
        step.WaitsFor.Split(NextPeriod) is [_, .., var time] && DateTimeOffset.TryParse(time, CultureInfo.InvariantCulture, out var end)
            ? end
            : null;
}
