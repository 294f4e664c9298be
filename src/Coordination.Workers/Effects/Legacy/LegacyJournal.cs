namespace Coordination.Workers;

/// <summary>
/// The journal of a step that a release up to 0.3 began. It has no history, so the step finds its recorded calls as that release did, and adds records of the same
/// form, which that release can read after a rollback. The scheduler runs it like any other step, with a history that lasts for one execution.
/// </summary>
internal sealed class LegacyJournal
{
    private int budgetReads;

    public LegacyJournal(IReadOnlyList<JournalRecord> records, StepJournal journal, Suspension suspension, TimeProvider time)
    {
        (Values, Questions, Fallbacks) = (new(journal, suspension), new(journal), new(journal));
        Receives = new ReceiveCalls(records, Values, time);
        Arguments = new LegacyArguments(records);
        Values.Replay(records);
        Questions.Replay(records);
        Fallbacks.Replay(records);
    }

    public LegacyArguments Arguments { get; }
    public LegacyValues Values { get; }
    public QuestionIds Questions { get; }
    public Fallbacks Fallbacks { get; }
    public ReceiveCalls Receives { get; }
    public RepeatedReads Reads { get; } = new();

    /// <summary>Returns the arguments of the next read of the budget. A replay skips finished effects, so a read inside one is identified by that effect.</summary>
    public object NextBudgetRead() =>
        new { inside = EffectScope.Current?.Key, number = EffectScope.Current is null ? Interlocked.Increment(ref budgetReads) : 0 };
}
