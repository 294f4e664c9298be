using Coordination.Contracts.V1;

namespace Coordination.Sagas.Runs;

/// <summary>The pause of a step that strict replay holds. Each replay extends it in advance, so it ends by itself, and no worker sees a deadline that has passed.</summary>
/// <param name="Until">The time up to which the step's limits are extended.</param>
/// <param name="Total">How much the step has added to its run's deadline.</param>
internal sealed record ReplayPause(DateTimeOffset Until, TimeSpan Total)
{
    public const string QuestionPrefix = "nondeterminism:";
    public const string NoticeKind = "child-held";

    /// <summary>The time for the next replay, which is added to the interval before it.</summary>
    public static readonly TimeSpan ForReplay = TimeSpan.FromMinutes(1);
    public static readonly TimeSpan MaxAhead = TimeSpan.FromMinutes(10) + ForReplay;
    public static readonly TimeSpan MaxPerRun = TimeSpan.FromDays(7);
    public static readonly TimeSpan MaxLockHold = TimeSpan.FromDays(1);

    /// <summary>Tells the calling run to pause too. The message is no stored timer, and its attempt is the duration in milliseconds.</summary>
    public static RunTimerDue Notice(RunParent caller, TimeSpan duration) =>
        new()
        {
            RunId = caller.RunId,
            Kind = NoticeKind,
            StepId = caller.StepId,
            Attempt = (int)duration.TotalMilliseconds,
        };

    public static TimeSpan DurationOf(RunTimerDue notice) => TimeSpan.FromMilliseconds(notice.Attempt);
}
