namespace Coordination.Workers;

/// <summary>
/// Tries the <see cref="OpenFailures"/> of a step again, once in each continuation of its run: a call under its key, and a child run by continuing it.
/// </summary>
/// <param name="afterAttempt">The step's last attempt in the failed run.</param>
/// <param name="journal">The step's journal, which begins with the records of the failed run.</param>
/// <param name="ledger">The step's effects.</param>
/// <param name="doubts">Asks a person before an irreversible function is called again without its own word.</param>
internal sealed class ContinuedStep(int afterAttempt, StepJournal journal, EffectLedger ledger, EffectDoubts doubts) : IContinuedChildren
{
    /// <summary>The names of the child runs to which this execution has given a successor.</summary>
    private readonly HashSet<string> added = new(StringComparer.Ordinal);

    private OpenFailures Failures => LazyInitializer.EnsureInitialized(ref field!, () => new([.. ledger.Whole.Where(IsOfSource)]));

    /// <summary>The notes about successors that this execution has found, by the child's name.</summary>
    private ILookup<string?, JournalRecord> Successors =>
        LazyInitializer.EnsureInitialized(
            ref field!,
            () =>
                ledger
                    .Resumed.Where(record => record is { Kind: JournalKind.Decision, Tool: JournalKind.ContinuedChildTool })
                    .ToLookup(record => record.Detail, StringComparer.Ordinal)
        );

    /// <summary>The number of the request that is being executed; null if the replay gives it a recorded end.</summary>
    private int? LiveRequest => journal.Scheduler.Current.Call is { Recorded: null } call ? call.Request.Number : null;

    /// <summary>Removes the failures from the history, unless an earlier execution in this run has stored that.</summary>
    public void Amend(StepHistory _, Action<HistoryEntry> append)
    {
        if (ledger.Resumed.Where(JournalKind.IsHistory).All(IsOfSource))
        {
            foreach (var amendment in Failures.Amendments)
            {
                append(amendment);
            }
        }
    }

    /// <summary>Returns the record that reopens a failed call; null if it stays as it is.</summary>
    public JournalRecord? Reopen(EffectIntent intent) =>
        ledger.Find(intent.Key) is { } known
        && known.LastAttempt <= afterAttempt
        && LiveRequest is { } request
        && Failures.Reopens(request, intent.Key)
        && doubts.AllowsRepeat(intent, known)
            ? journal.Record(JournalKind.Signal, intent) with
            {
                Status = EnumNames.Of(EffectStatus.NotDone),
                Detail = JournalKind.Continued,
            }
            : null;

    public bool WasRequested(string name) => Failures.HasChildRun(name);

    public IEnumerable<Guid> EarlierSuccessorsOf(string name) =>
        Successors[name].Where(IsOfSource).Select(note => Guid.Parse(note.ArgsHash!));

    public bool HasSuccessor(string name, Guid runId, bool mayAdd)
    {
        lock (added)
        {
            if (added.Contains(name) || !Successors[name].All(IsOfSource))
            {
                return true;
            }

            if (!mayAdd || LiveRequest is not { } request || !Failures.Requests.ContainsKey(request))
            {
                return false;
            }

            journal.AddLater(journal.Decision(JournalKind.ContinuedChildTool, name) with { ArgsHash = $"{runId}" });
            return added.Add(name);
        }
    }

    private bool IsOfSource(JournalRecord record) => record.Attempt <= afterAttempt;
}
