using System.Diagnostics;

namespace Coordination.Workers;

/// <summary>
/// The step's journal as one attempt writes it. Values that the agent takes from its context are buffered and written with the next record or before
/// the next submission, because nothing external can depend on them before that.
/// </summary>
internal sealed class StepJournal(SessionSettings settings, IEffectJournal stored)
{
    private readonly Lock gate = new();
    private readonly List<JournalRecord> waiting = [];

    /// <summary>The appends in flight that have taken buffered records.</summary>
    private readonly List<Task> carrying = [];
    private IEffectJournal journal = stored;
    private HistoryWriter? history;

    /// <summary>Is set when the journal has been read, before the agent starts.</summary>
    public StepScheduler Scheduler { get; private set; } = null!;

    /// <inheritdoc cref="Scheduler"/>
    public ReplayPolicy Policy { get; private set; } = null!;

    /// <inheritdoc cref="Scheduler"/>
    public ShownValues Shown { get; set; } = null!;

    /// <summary>The defaults under which the step began. <see cref="EffectLedger"/> sets them when it has read the journal.</summary>
    public ReleaseDefaults Defaults { get; set; } = settings.DefaultsOfNewStep;

    public bool HasStrictChecks => settings.StrictChecks ?? Defaults.StrictChecks;

    /// <summary>The definition that keeps away the workers which do not know histories, or the step's defaults.</summary>
    private string MarkedDefinition => DefinitionMarks.WithHistory(settings.Definition, Defaults);

    /// <summary>Stores the scheduler's history with every append from now on, unless the step was begun without one.</summary>
    public void Use(StepScheduler scheduler, ReplayPolicy policy) =>
        (Scheduler, Policy, history) = (
            scheduler,
            policy,
            policy.HasHistory ? new HistoryWriter(scheduler, journal, Decision, MarkedDefinition) : null
        );

    /// <summary>Uses a copy from now on, so that an execution which outlives its attempt writes nothing.</summary>
    public void Detach(MemoryJournal copy) => (journal, history) = (copy, null);

    /// <summary>The database clock as this process knows it.</summary>
    public DateTimeOffset Now => journal.Now;

    /// <summary>Throws if the lease may have expired. This is the last check before a call.</summary>
    public void ThrowIfLost() => journal.ThrowIfLost();

    /// <inheritdoc cref="IEffectJournal.LeaseLeft"/>
    public TimeSpan? LeaseLeft => journal.LeaseLeft;

    public Task<IReadOnlyList<JournalRecord>> LoadAsync(CancellationToken cancellationToken) => journal.LoadAsync(cancellationToken);

    /// <inheritdoc cref="IEffectJournal.LoadRecentAsync"/>
    public Task<IReadOnlyList<JournalRecord>> LoadRecentAsync(CancellationToken cancellationToken) =>
        journal.LoadRecentAsync(cancellationToken);

    /// <inheritdoc cref="IEffectJournal.ReadAsync"/>
    public Task<byte[]?> ReadAsync(BodyReference result) => journal.ReadAsync(result);

    /// <inheritdoc cref="IEffectJournal.StopOfAsync"/>
    public Task<FleetStop?> StopOfAsync(EffectIntent intent) => journal.StopOfAsync(intent);

    /// <inheritdoc cref="IEffectJournal.NextMessageAsync"/>
    public Task<StoredRunMessage?> NextMessageAsync(string name) => journal.NextMessageAsync(name);

    public Task<DecisionAdmission> AdmitAsync(EffectIntent intent, CancellationToken cancellationToken) =>
        journal.AdmitAsync(intent, cancellationToken);

    public Task<(Guid RunId, string StepId, DateTimeOffset Until)?> HolderAsync(string guard) =>
        journal.HolderAsync(guard, CancellationToken.None);

    /// <inheritdoc cref="IEffectJournal.SharesAsync"/>
    public Task<IReadOnlyList<(string Key, Share Share)>> SharesAsync(string[] allowances) => journal.SharesAsync(allowances);

    /// <summary>Buffers a record until the next append or the end of the attempt.</summary>
    public void AddLater(JournalRecord record)
    {
        lock (gate)
        {
            waiting.Add(record);
        }
    }

    public Task<AppendResult> AppendAsync(JournalRecord record, EffectChange? change = null) => WriteAsync([record], change);

    /// <summary>Appends two records in one commit.</summary>
    public Task<AppendResult> AppendAsync(JournalRecord first, JournalRecord second, EffectChange? change) =>
        WriteAsync([first, second], change);

    /// <summary>Writes the buffered records, on which a reply or a submission may depend. Waits for parallel appends that carry some of them.</summary>
    public async Task FlushAsync()
    {
        Task others;
        lock (gate)
        {
            others = Task.WhenAll(carrying);
        }

        await others;
        await WriteAsync([], change: null);
    }

    private Task<AppendResult> WriteAsync(JournalRecord[] records, EffectChange? change) =>
        Shown is null ? CommitAsync(records, change) : Shown.CommitWithAsync(shown => CommitAsync([.. shown, .. records], change));

    private async Task<AppendResult> CommitAsync(JournalRecord[] records, EffectChange? change)
    {
        var (before, written) = Take();
        var result = AppendResult.Changed;
        try
        {
            return result =
                history is not null ? await history.AppendAsync([.. before, .. records], change)
                : before.Count + records.Length == 0 ? AppendResult.Stored
                : await journal.AppendAsync([.. before, .. records], change);
        }
        finally
        {
            if (written is not null)
            {
                lock (gate)
                {
                    waiting.InsertRange(0, result == AppendResult.Stored ? [] : before);
                    carrying.Remove(written.Task);
                }

                written.SetResult();
            }
        }
    }

    public JournalRecord Outcome(EffectIntent intent, EffectStatus status, CallVerdict? verdict = null) =>
        Record(JournalKind.Outcome, intent) with
        {
            Status = EnumNames.Of(status),
            Code = verdict?.Code,
            Detail = verdict?.Detail,
        };

    public JournalRecord Record(string kind, EffectIntent intent) =>
        Blank(kind) with
        {
            Tool = intent.Tool.Id,
            Class = EnumNames.Of(intent.Tool.Class),
            Key = intent.Key,
            ArgsHash = intent.ArgsHash,
        };

    /// <summary>Builds a record of a value that the agent took, declared or received.</summary>
    public JournalRecord Decision(string kind, string value) =>
        Blank(JournalKind.Decision) with
        {
            Tool = kind,
            Detail = Text.Bounded(value, 500),
        };

    /// <summary>Hides text that reveals a voter's opinion: people can read the journal's view, and votes are sealed until the ballot closes.</summary>
    public string Sealed(string words) => settings.Command is not VoteCommand ? words : "sealed";

    private (List<JournalRecord> Records, TaskCompletionSource? Written) Take()
    {
        lock (gate)
        {
            if (waiting.Count == 0)
            {
                return ([], null);
            }

            List<JournalRecord> taken = [.. waiting];
            waiting.Clear();
            var written = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            carrying.Add(written.Task);
            return (taken, written);
        }
    }

    private JournalRecord Blank(string kind) =>
        new()
        {
            RunId = settings.Command.RunId,
            Kind = kind,
            StepId = settings.Command.StepId,
            Compensating = settings.Command.Compensating,
            Attempt = settings.Command.Attempt,
            Epoch = settings.Epoch,
            Worker = settings.Worker,
            At = journal.Now,
            // A record that precedes the history must keep older workers away too.
            Definition = history is not null && Scheduler.History.Length == 0 ? MarkedDefinition : settings.Definition,
            TraceId = Activity.Current?.TraceId.ToString(),
        };
}
