using System.Diagnostics;

namespace Coordination.Workers;

/// <summary>
/// The step's journal as one attempt writes it. What an agent takes from its context waits here and goes with the next record: before that nothing outside can depend on
/// it.
/// </summary>
internal sealed class StepJournal(SessionSettings settings, IEffectJournal journal)
{
    private readonly Lock gate = new();
    private readonly List<JournalRecord> waiting = [];

    /// <summary>The database clock as this process knows it.</summary>
    public DateTimeOffset Now => journal.Now;

    /// <summary>Throws when this process may be taken for dead by now: looked at last before a call.</summary>
    public void ThrowIfLost() => journal.ThrowIfLost();

    public Task<IReadOnlyList<JournalRecord>> LoadAsync(CancellationToken cancellationToken) => journal.LoadAsync(cancellationToken);

    /// <inheritdoc cref="IEffectJournal.ReadAsync"/>
    public Task<byte[]?> ReadAsync(BodyReference result) => journal.ReadAsync(result);

    /// <inheritdoc cref="IEffectJournal.AdmitReadAsync"/>
    public Task AdmitReadAsync(JournalRecord intent) => journal.AdmitReadAsync(intent);

    public Task<Admission> AdmitAsync(EffectIntent intent, CancellationToken cancellationToken) =>
        journal.AdmitAsync(intent, cancellationToken);

    public Task<(Guid RunId, string StepId, DateTimeOffset Until)?> HolderAsync(string guard) =>
        journal.HolderAsync(guard, CancellationToken.None);

    /// <summary>Written with the next record, or at the attempt's end.</summary>
    public void AddLater(JournalRecord record)
    {
        lock (gate)
        {
            waiting.Add(record);
        }
    }

    public async Task<AppendResult> AppendAsync(JournalRecord record, EffectChange? change = null)
    {
        var before = Take();
        var result = AppendResult.Changed;
        try
        {
            return result = await journal.AppendAsync([.. before, record], change);
        }
        finally
        {
            if (result != AppendResult.Stored)
            {
                lock (gate)
                {
                    waiting.InsertRange(0, before);
                }
            }
        }
    }

    /// <summary>Writes what waits, before the step's answer says something that rests on it.</summary>
    public async Task FlushAsync()
    {
        if (Take() is { Count: > 0 } records)
        {
            await journal.AppendAsync(records, null);
        }
    }

    public JournalRecord Outcome(EffectIntent intent, EffectStatus status, CallVerdict? verdict = null) =>
        Record(JournalKind.Outcome, intent) with
        {
            Status = Words.Of(status),
            Code = verdict?.Code,
            Detail = verdict?.Detail,
        };

    public JournalRecord Record(string kind, EffectIntent intent) =>
        Blank(kind) with
        {
            Tool = intent.Tool.Id,
            Class = Words.Of(intent.Tool.Class),
            Key = intent.Key,
            ArgsHash = intent.ArgsHash,
        };

    /// <summary>Something the agent took, said or was told.</summary>
    public JournalRecord Decision(string kind, string value) =>
        Blank(JournalKind.Decision) with
        {
            Tool = kind,
            Detail = Text.Bounded(value, 500),
        };

    /// <summary>What people may read of words that tell what a voter thinks: nothing, the journal has a view and votes are sealed until the ballot closes.</summary>
    public string Sealed(string words) => settings.Order is not VoteOrder ? words : "sealed";

    private List<JournalRecord> Take()
    {
        lock (gate)
        {
            List<JournalRecord> taken = [.. waiting];
            waiting.Clear();
            return taken;
        }
    }

    private JournalRecord Blank(string kind) =>
        new()
        {
            RunId = settings.Order.RunId,
            Kind = kind,
            StepId = settings.Order.StepId,
            Compensating = settings.Order.Compensating,
            Attempt = settings.Order.Attempt,
            Epoch = settings.Epoch,
            Worker = settings.Worker,
            At = journal.Now,
            Definition = settings.Definition,
            TraceId = Activity.Current?.TraceId.ToString(),
        };
}
