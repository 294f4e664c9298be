namespace Coordination.TestHost;

/// <summary>How the calls of a replay differ from the recorded ones.</summary>
/// <param name="Missing">The recorded calls that the replay has not made, in order.</param>
/// <param name="Added">The calls that the recording lacks, in order.</param>
internal sealed record HistoryChanges(IReadOnlyList<Request> Missing, IReadOnlyList<Request> Added)
{
    /// <summary>The new call that takes the place of the first missing one: the same tool, model, child run or question, with other values.</summary>
    public Request? Replacement =>
        Missing is [var first, ..] ? Added.FirstOrDefault(one => (one.Kind, one.Name) == (first.Kind, first.Name)) : null;

    public static HistoryChanges Of(DryRun dry)
    {
        // The replay has amended its own copy of the history.
        var recorded = new StepHistory();
        foreach (var entry in HistoryWriter.Read(dry.Records))
        {
            recorded.Apply(entry);
        }

        var scheduler = dry.Session.Scheduler;
        lock (scheduler.Gate)
        {
            var missing = scheduler
                .Root.Replay.Matcher.Recorded.Where(scheduler.Root.Replay.Matcher.IsUnmatched)
                .Select(state => recorded.Find(state.Number)!)
                .Where(state => state is { IsExcused: false, IsWithdrawn: false, FollowsRetry: false } && Counts(state.Request))
                .Where(state => state.Request.Kind is not (RequestKind.Read or RequestKind.Model) || HasResult(state))
                .Select(state => state.Request);
            var added = scheduler
                .History.InScope(null)
                .Select(state => state.Request)
                .Where(one => one.Number > recorded.LastNumber && Counts(one));
            return new([.. missing.OrderBy(one => one.Number)], [.. added]);
        }

        bool HasResult(RequestState state) =>
            state.Completion is not null || dry.Session.Find(state.Request.Key!)?.Status == EffectStatus.Succeeded;
    }

    /// <summary>Returns the first difference in the words of a held step; null if no call is missing.</summary>
    public string? Describe(DryRun dry) =>
        Missing is [var first, ..]
            ? Nondeterminism
                .Of(
                    first,
                    Replacement ?? (Added is [var added, ..] ? added : null),
                    dry.Output is null ? "goes on without it" : "returns",
                    Missing
                )
                .Description
            : null;

    private static bool Counts(Request request) =>
        request is { IsAwaited: true, Kind: not RequestKind.Checkpoint } or { Kind: RequestKind.RecordChange };
}
