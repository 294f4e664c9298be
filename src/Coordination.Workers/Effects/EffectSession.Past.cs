namespace Coordination.Workers;

// A long loop drops the iterations before its last checkpoint (decision 48).
internal sealed partial class EffectSession
{
    /// <inheritdoc cref="PastIndex.NextRequest"/>
    private int nextIndexAt;

    /// <inheritdoc cref="EffectLedger.Past"/>
    public DroppedPast? Past => ledger.Past;

    /// <summary>Whether the step has ever begun the call. Unlike <see cref="Find"/>, this recalls no successful one.</summary>
    public bool HasCalled(string key) => Past?.Names.HasSuccess(key) is true || Find(key) is not null;

    /// <summary>Whether the call has succeeded, likewise.</summary>
    public bool HasSucceeded(string key) => Past?.Names.HasSuccess(key) is true || Find(key) is { Status: EffectStatus.Succeeded };

    /// <summary>Writes a new index if enough requests have followed the last one. Call it when the agent's own code has saved a checkpoint.</summary>
    public async Task IndexPastAsync(int checkpoint)
    {
        // A turn rebuilds its messages from all its calls.
        if (
            settings.MinRequestsPerIndex is not { } minRequests
            || checkpoint < Math.Max(minRequests, nextIndexAt)
            || !Policy.IsStrict
            || Scheduler.IsTurn
            || settings.Stop.IsCancellationRequested
        )
        {
            return;
        }

        var index = PastIndexer.Next(await LoadedJournal.ReadAsync(journal, CancellationToken.None), RunId, minRequests);
        nextIndexAt = index.NextRequest;
        lock (Scheduler.Gate)
        {
            Scheduler.History.IndexedAt = index.LastRequest;
        }

        await journal.AppendAsync(index.ToRecord(journal));
    }

    /// <summary>Suspends a replay that does not skip the dropped spans. The step resumes at once, with its whole journal.</summary>
    public SuspendSignal ReplayWithPast()
    {
        journal.AddLater(new PastIndex(RunId).ToRecord(journal));
        return Suspension.Raise(ReplayNow("The step replays the code before its last checkpoint."));
    }

    private async Task LoadJournalAsync(CancellationToken cancellationToken)
    {
        await ledger.ResumeAsync(dropsPast: settings.MinRequestsPerIndex is not null, cancellationToken);
        if (Past is not null && !settings.Policy(this).IsStrict)
        {
            await ledger.ResumeAsync(dropsPast: false, cancellationToken);
        }

        nextIndexAt = ledger.Loaded.Index?.NextRequest ?? 0;
    }

    /// <summary>Recalls the past for a request that repeats a dropped call, whose text and whose repeats count.</summary>
    private void RecallFor(Request request)
    {
        if (request.Key is { } key && Past?.Names.Has(key) is true)
        {
            lock (Scheduler.Gate)
            {
                Scheduler.History.Recall();
            }
        }
    }

    /// <summary>Treats recalled requests as those that a checkpoint has skipped. The caller holds the scheduler's lock.</summary>
    private void Recalled(List<RequestState> requests)
    {
        Repeated.Skip(requests, Math.Max(Scheduler.Root.Replay.SkippedTo, Past!.Spans[^1].End.Number));
        foreach (var call in ReceiveCall.AllOf(ledger.Whole))
        {
            droppedReceives -= receives.TryAdd(call.Number, call) ? 1 : 0;
        }
    }
}
