namespace Coordination.Workers;

/// <summary>An in-memory journal for tests, from which a later attempt can replay.</summary>
internal sealed class MemoryJournal(TimeProvider time, IEnumerable<JournalRecord>? earlier = null) : IEffectJournal
{
    private readonly Lock gate = new();
    private readonly List<JournalRecord> records = [.. earlier ?? []];
    private readonly Dictionary<Guid, string> uses = [];

    /// <summary>Returns the stop that pauses the call; null if the call may start.</summary>
    public Func<EffectIntent, FleetStop?> Holding { get; set; } = _ => null;

    /// <summary>How far sleeps have moved this journal's clock ahead.</summary>
    public TimeSpan Skipped { get; set; }

    public MemoryMessages Messages { get; } = new();

    public Task<StoredRunMessage?> NextMessageAsync(string name) => Task.FromResult(Messages.Next(name, Now));

    public DateTimeOffset Now
    {
        get
        {
            var now = time.GetUtcNow() + Skipped;
            return now.AddTicks(-(now.Ticks % TimeSpan.TicksPerMicrosecond));
        }
    }

    public Task<IReadOnlyList<JournalRecord>> LoadAsync(CancellationToken cancellationToken)
    {
        lock (gate)
        {
            return Task.FromResult<IReadOnlyList<JournalRecord>>([.. records]);
        }
    }

    public Task<AppendResult> AppendAsync(IReadOnlyList<JournalRecord> added, EffectChange? change)
    {
        lock (gate)
        {
            if (added is [.., { Takes: { } take }] && !Messages.Take(take.Id))
            {
                return Task.FromResult(AppendResult.Changed);
            }

            var next = records is [.., var last] ? last.Seq + 1 : 1;
            records.AddRange(added.Select((record, index) => record with { Seq = next + index }));
            if (change is { Redeems: true, Intent: { Decision: { } decision } intent })
            {
                uses[decision.BallotId] = intent.Key;
            }

            return Task.FromResult(AppendResult.Stored);
        }
    }

    public Task<FleetStop?> StopOfAsync(EffectIntent intent) => Task.FromResult(Holding(intent));

    /// <summary>Loads the results that earlier records store by reference. This journal itself stores none in that way.</summary>
    public Func<BodyReference, Task<byte[]?>> Bodies { get; init; } = _ => Task.FromResult<byte[]?>(null);

    public Task<byte[]?> ReadAsync(BodyReference result) => Bodies(result);

    /// <summary>A test has no ballots, so every decision counts as valid and allows one effect.</summary>
    public Task<DecisionAdmission> AdmitAsync(EffectIntent intent, CancellationToken cancellationToken)
    {
        lock (gate)
        {
            var (decision, use) = (intent.Decision!, uses.GetValueOrDefault(intent.Decision!.BallotId));
            return Task.FromResult(
                DecisionGateRules.Judge(
                    intent,
                    "",
                    Guid.Empty,
                    "",
                    new StoredDecision("", "", decision.Option, intent.ArgsHash, "T3", intent.Tool.Policy ?? "", null, null),
                    use is null ? null : new DecisionUse(use, Guid.Empty, "", Now)
                )
            );
        }
    }

    public void ThrowIfLost() { }

    public Task<(Guid RunId, string StepId, DateTimeOffset Until)?> HolderAsync(string guard, CancellationToken cancellationToken) =>
        Task.FromResult<(Guid, string, DateTimeOffset)?>(null);
}
