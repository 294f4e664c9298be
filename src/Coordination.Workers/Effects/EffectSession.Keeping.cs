using Coordination.Contracts.V1;

namespace Coordination.Workers;

// The suspensions of a test, and the life of an execution after its attempt has ended.
internal sealed partial class EffectSession
{
    private readonly TaskCompletionSource<Exception> keptBy = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes with the signal that ends the attempt, if the execution is kept.</summary>
    public Task<Exception> KeptBy => keptBy.Task;

    /// <summary>Whether the execution has outlived its attempt, and so writes nothing and calls nothing.</summary>
    public bool IsDetached { get; private set; }

    /// <summary>Stores what a kept execution has done, as a suspension would.</summary>
    public async Task DetachAsync()
    {
        NoteTurnMessage();
        await FlushAsync();
        journal.Detach(new MemoryJournal(settings.Time));
        IsDetached = true;
    }

    /// <summary>Lets a kept execution go on against the journal of the completed step. Returns false if it has unwound meanwhile.</summary>
    /// <param name="completed">The execution that has completed the step.</param>
    /// <param name="records">The step's journal.</param>
    public async Task<bool> ContinueAsync(EffectSession completed, IReadOnlyList<JournalRecord> records)
    {
        journal.Detach(
            new MemoryJournal(settings.Time, records)
            {
                Bodies = completed.journal.ReadAsync,
                Skipped = completed.journal.Now - settings.Time.GetUtcNow(),
            }
        );
        await ledger.ResumeAsync(dropsPast: false, CancellationToken.None);
        Loops.Load();
        foreach (var key in OpenKeys())
        {
            Failures.Forget(key);
        }

        lock (Scheduler.Gate)
        {
            if (!Scheduler.Root.IsKept)
            {
                return false;
            }

            ((LaterAnswers)settings.Answers).Add(completed.settings.Answers);
            receives = ReceiveCall.AllOf(records).ToDictionary(call => call.Number);
            Scheduler.Continue(LaterEntries(records));
            ReserveModelKeys();
            return true;
        }
    }

    /// <summary>Returns the history that later executions have written.</summary>
    public IEnumerable<HistoryEntry> LaterEntries(IEnumerable<JournalRecord> records) =>
        HistoryWriter.Read(
            records.Where(record => (record.Attempt, record.Epoch).CompareTo((settings.Command.Attempt, settings.Epoch)) > 0)
        );

    private List<string?> OpenKeys()
    {
        lock (Scheduler.Gate)
        {
            return [.. Scheduler.Root.Open.Select(call => call.Request.Key)];
        }
    }

    private bool MayBeKept(ReplayPolicy policy) =>
        settings is { ReleaseKept: not null, Command: ExecuteCommand, InPlaceOfCall: null }
        && Defaults.ComparesResumedSteps
        && policy.IsStrict;

    /// <summary>Returns the wait that takes the place of a call in a test; null if the call starts.</summary>
    private Wait? WaitInsteadOf(PendingCall call)
    {
        if (IsDetached)
        {
            var isAnswered = call.Recorded is not null || (call.Request.Key is { } key && Find(key)?.Status == EffectStatus.Succeeded);
            return isAnswered ? null : new UnmadeCall();
        }

        // Only a new result leads to a suspension, so that every execution makes progress.
        return
            settings.SuspendsAtEveryCall
            && call is { IsKnown: false, IsTimeLimit: false, Request: { Scope: null, Kind: not RequestKind.Question } }
            && Scheduler.Root is { HasNewResult: true, WasBlocked: false }
            && Policy.HasHistory
            && !IsVote
            ? new Wait.Backoff(journal.Now, "The test suspends the step at every call.")
            : null;
    }

    /// <summary>A call of a continued execution that has no recorded result. Like a race's loser, it ends when the agent returns.</summary>
    private sealed record UnmadeCall() : Wait(WaitReason.Other, "a call that has no recorded result")
    {
        public override bool IsAwaited => true;
    }
}
