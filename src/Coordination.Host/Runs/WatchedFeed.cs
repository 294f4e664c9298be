using Coordination.AspNetCore;
using Coordination.Host.CommandLine;
using Coordination.Host.Serving;

namespace Coordination.Host.Runs;

/// <summary><c>runs watch --feed</c>: prints every event of a run and its descendants.</summary>
internal static class WatchedFeed
{
    private static readonly TimeSpan IdleAfter = TimeSpan.FromMilliseconds(500);

    /// <returns>The exit code.</returns>
    public static async Task<int> PrintAsync(
        AdminClient admin,
        Guid runId,
        string? after,
        Output output,
        CancellationToken cancellationToken
    )
    {
        switch (await admin.Runs.CheckFeedAsync(runId, after, cancellationToken))
        {
            case FeedCheck.UnknownRun:
                throw new CommandFailure(
                    ExitCode.NotFound,
                    $"There is no run {runId}. If it was just submitted, check that a host is running."
                );
            case FeedCheck.BadCursor:
                throw new CommandFailure(ExitCode.Usage, $"--after is not a cursor of run {runId}.");
        }

        var run = await admin.Runs.GetAsync(runId, cancellationToken);
        var printer = new FeedPrinter(run?.JoinedRunId ?? runId, output.Line, textOnly: false);
        await using var feed = new FeedReader(admin, runId, after, cancellationToken);
        try
        {
            while (await feed.ReadAsync(IdleAfter, output.Json ? item => output.JsonLine(FeedJson.Of(item)) : printer.Add))
                printer.FlushIdle();
        }
        catch (Exception) when (feed.Last is { } last)
        {
            printer.FlushAll();
            output.Note($"To continue: {PrintedCommand.Of("runs watch", runId).Option("after", last.Cursor).ForTerminal()}");
            throw;
        }

        // No event follows the cursor of the end.
        return RunStatus.ExitCodeOf(feed.Last?.Status ?? run?.Status ?? "");
    }
}
