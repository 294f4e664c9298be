using Coordination.Workers;

namespace Coordination.Host.Tests.Feed;

/// <summary>What the tests of the feed do as readers.</summary>
internal static class Watching
{
    public static TaskCompletionSource Gate() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Reads to the end, or up to and including the first event that meets the condition.</summary>
    public static Task<List<FeedEvent>> ReadAsync(
        this RunClient runs,
        Guid run,
        string? after = null,
        Func<FeedEvent, bool>? until = null
    ) => ReadAsync(token => runs.WatchAsync(run, after, token), until);

    public static Task<List<FeedEvent>> ReadAsync<TInput, TOutput>(
        this AgentConversation<TInput, TOutput> chat,
        string? after,
        Func<FeedEvent, bool> until
    ) => ReadAsync(token => chat.WatchAsync(after, token), until);

    public static Func<FeedEvent, bool> EndOf(int turn) => one => one.Turn == turn && one.Name == "end";

    private static async Task<List<FeedEvent>> ReadAsync(
        Func<CancellationToken, IAsyncEnumerable<FeedEvent>> watch,
        Func<FeedEvent, bool>? until
    )
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        deadline.CancelAfter(TeamInstallation.MaxWait);
        List<FeedEvent> events = [];
        await foreach (var happened in watch(deadline.Token))
        {
            events.Add(happened);
            if (until?.Invoke(happened) is true)
                break;
        }
        return events;
    }

    public static Task<List<FeedEvent>> ReadUntilAsync(this RunClient runs, Guid run, FeedEventKind kind, string? after = null) =>
        runs.ReadAsync(run, after, happened => happened.Kind == kind);

    /// <summary>The text as a page would show it.</summary>
    public static string TextOf(this IEnumerable<FeedEvent> events, string name = "text") =>
        events
            .Where(happened => happened.Name == name && happened.Kind is FeedEventKind.Text or FeedEventKind.Replaced)
            .Aggregate("", (text, happened) => happened.Kind == FeedEventKind.Text ? text + happened.Text : happened.Text!);

    /// <summary>One line for each event.</summary>
    public static string[] Lines(this IEnumerable<FeedEvent> events) =>
        [.. events.Select(one => $"{one.Kind} {(one.Kind == FeedEventKind.Gap ? one.Reason : one.Text ?? one.Status ?? one.Reason)}")];
}
