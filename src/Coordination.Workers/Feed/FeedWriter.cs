using Coordination.Persistence;
using Microsoft.Extensions.Logging;

namespace Coordination.Workers;

/// <summary>Writes the published text of all attempts of this process, with one statement about every 50 ms. It does nothing while no text is waiting.</summary>
internal sealed partial class FeedWriter(IUnitOfWorkFactory units, TimeProvider time, ILogger<FeedWriter> logger)
{
    /// <summary>A statement ends after the attempt with which it reaches this many attempts or characters.</summary>
    private const int MaxAttempts = 200;
    private const int MaxCharacters = 1024 * 1024;

    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan LockedPause = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan FailurePause = TimeSpan.FromMilliseconds(500);

    /// <summary>The longest that a step's end waits for its text. It equals the default command timeout, so a slow database loses no text.</summary>
    private static readonly TimeSpan LongestClose = TimeSpan.FromSeconds(30);

    private readonly FeedStore store = FeedStore.Of(units);
    private readonly BlockedFeeds blocked = new(FeedStore.Of(units));
    private readonly Lock gate = new();
    private HashSet<AttemptFeed> waiting = [];
    private TaskCompletionSource hurry = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool isWriting;
    private bool isFailing;

    public void Queue(AttemptFeed feed, bool isUrgent = false)
    {
        lock (gate)
        {
            waiting.Add(feed);
            if (isUrgent)
            {
                hurry.TrySetResult();
            }

            if (!isWriting)
            {
                isWriting = true;
                _ = Detached.Run(RunAsync);
            }
        }
    }

    /// <summary>Stores the rest of an attempt's text, so that it precedes the step's end. It never throws, and gives up if the database fails or does not respond.</summary>
    public async Task CloseAsync(AttemptFeed feed, bool isComplete)
    {
        if (feed.Close(isComplete) is not { } delivered)
        {
            return;
        }

        Queue(feed, isUrgent: true);
        await using var late = time.CreateTimer(_ => delivered.TrySetResult(false), null, LongestClose, Timeout.InfiniteTimeSpan);
        if (!await delivered.Task)
        {
            LogLost(feed.Claim.Command.StepId, feed.Claim.Command.RunId);
        }
    }

    private async Task RunAsync()
    {
        while (Take() is ({ } feeds, var urgent))
        {
            var (started, pause) = (time.GetTimestamp(), Pace);
            try
            {
                pause = await WriteAsync(feeds) ? Pace - time.GetElapsedTime(started) : LockedPause;
                isFailing = false;
            }
            catch (Exception error)
            {
                if (!isFailing)
                {
                    LogFailed(error);
                }

                (isFailing, pause) = (true, FailurePause);
                foreach (var feed in feeds)
                {
                    feed.Failed();
                    Queue(feed, isUrgent: feed.IsAwaited);
                }
            }

            await urgent.WaitAsync(pause > LockedPause ? pause : LockedPause, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private (List<AttemptFeed>? Feeds, Task Urgent) Take()
    {
        lock (gate)
        {
            List<AttemptFeed> feeds = [.. waiting.Where(feed => !feed.IsOver)];
            (waiting, hurry, isWriting) = ([], new(TaskCreationOptions.RunContinuationsAsynchronously), feeds.Count > 0);
            return (isWriting ? feeds : null, hurry.Task);
        }
    }

    /// <summary>Returns false if a feed was locked by another process.</summary>
    private async Task<bool> WriteAsync(List<AttemptFeed> feeds)
    {
        blocked.KeepOnly(feeds.Select(feed => feed.Claim.Id));
        var (batch, writes, characters, isAllWritten) = (new List<AttemptFeed>(), new List<FeedWrite>(), 0, true);
        foreach (var feed in feeds)
        {
            if (feed.NeedsEarlierText)
            {
                feed.Recall(await store.TextsAsync(feed.Claim.Id, feed.Claim.Epoch, CancellationToken.None));
            }

            var own = feed.TakeWrites();
            batch.Add(feed);
            writes.AddRange(own);
            characters += own.Sum(write => write.Text?.Length ?? 0);
            if (batch.Count < MaxAttempts && characters < MaxCharacters && feed != feeds[^1])
            {
                continue;
            }

            var locked = await blocked.WriteAsync(writes);
            foreach (var one in batch)
            {
                var isLocked = locked.Contains(one.Claim.Id);
                if (isLocked || one.Confirm())
                {
                    Queue(one, isUrgent: !isLocked && one.IsAwaited);
                }
            }

            (batch, writes, characters, isAllWritten) = ([], [], 0, isAllWritten && locked.Count == 0);
        }

        return isAllWritten;
    }

    public void ReportDropped(StepClaim claim, TextChange gap)
    {
        var limit = gap.Name is null
            ? LimitDetails.Texts
            : $"more than {StepTexts.MaxTextLength} characters in one text or {StepTexts.MaxTotalLength} in all, which are fixed limits";
        LogDropped(claim.Command.StepId, claim.Command.RunId, limit);
    }

    [LoggerMessage(7703, LogLevel.Warning, "Step {StepId} of run {RunId} published {Limit}. Its feed omits the rest")]
    private partial void LogDropped(string stepId, Guid runId, string limit);

    [LoggerMessage(7701, LogLevel.Warning, "Published text could not be stored; the worker keeps trying while its steps run")]
    private partial void LogFailed(Exception error);

    [LoggerMessage(7702, LogLevel.Warning, "Step {StepId} of run {RunId} went on before all its published text was stored")]
    private partial void LogLost(string stepId, Guid runId);
}
