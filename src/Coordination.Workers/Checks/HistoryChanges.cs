namespace Coordination.Workers;

/// <summary>How the calls of a replay differ from the recorded ones.</summary>
/// <param name="Missing">The recorded calls that the replay has not made, in order.</param>
/// <param name="Added">The calls that the recording lacks, in order.</param>
internal sealed record HistoryChanges(IReadOnlyList<Request> Missing, IReadOnlyList<Request> Added)
{
    /// <summary>The new call that takes the place of the first missing one: the same tool, model, child run or question, with other values.</summary>
    public Request? Replacement =>
        Missing is [var first, ..] ? Added.FirstOrDefault(one => (one.Kind, one.Name) == (first.Kind, first.Name)) : null;

    public static HistoryChanges Of(EffectSession replay, IReadOnlyList<JournalRecord> records)
    {
        // The replay has amended its own copy of the history.
        var recorded = new StepHistory();
        foreach (var entry in HistoryWriter.Read(records))
        {
            recorded.Apply(entry);
        }

        var scheduler = replay.Scheduler;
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
            state.Completion is not null || replay.Find(state.Request.Key!)?.Status == EffectStatus.Succeeded;
    }

    /// <summary>Returns the first difference in the words of a held step; null if no call is missing.</summary>
    public string? Describe(EffectSession replay, bool hasReturned)
    {
        var actual = Replacement ?? (Added is [var added, ..] ? added : null);
        return Missing is [var first, ..]
            ? Nondeterminism.Of(first, actual, hasReturned ? "returns" : "goes on without it", Missing, PromptChange(replay)).Description
            : null;
    }

    /// <summary>Says how the first missing prompt differs from its replacement; null if the history cannot tell.</summary>
    public PromptChange? PromptChange(EffectSession replay)
    {
        lock (replay.Scheduler.Gate)
        {
            return Replacement is null ? null : replay.ChangedPrompts?.Between(Missing[0], Replacement);
        }
    }

    private static bool Counts(Request request) =>
        request is { IsAwaited: true, Kind: not RequestKind.Checkpoint } or { Kind: RequestKind.RecordChange };
}
