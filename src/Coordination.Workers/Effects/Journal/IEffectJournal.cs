namespace Coordination.Workers;

/// <summary>The storage of a step's journal: the database (<see cref="ClaimJournal"/>), or memory in a test.</summary>
internal interface IEffectJournal
{
    /// <summary>The step's records so far.</summary>
    Task<IReadOnlyList<JournalRecord>> LoadAsync(CancellationToken cancellationToken);

    /// <summary>The same, but it may leave out the records that the step's last <see cref="PastIndex"/> drops.</summary>
    Task<IReadOnlyList<JournalRecord>> LoadRecentAsync(CancellationToken cancellationToken) => LoadAsync(cancellationToken);

    /// <summary>
    /// Commits records together with the change of an effect's row. Returns when it is certain that they are stored, or that they are not and why.
    /// </summary>
    /// <exception cref="OperationCanceledException">The claim is lost or cancelled, so the attempt must stop.</exception>
    Task<AppendResult> AppendAsync(IReadOnlyList<JournalRecord> records, EffectChange? change);

    /// <summary>Finds a known stop that pauses the call. Only a stop of its tool pauses a read.</summary>
    Task<FleetStop?> StopOfAsync(EffectIntent intent);

    /// <summary>Loads a result that the journal stores by reference; null if it has been deleted.</summary>
    Task<byte[]?> ReadAsync(BodyReference result);

    /// <summary>Finds the run's oldest unread message of a name. A record with <see cref="JournalRecord.Takes"/> reads it.</summary>
    Task<StoredRunMessage?> NextMessageAsync(string name);

    /// <summary>Throws if the lease may have expired. This is the last check before a call.</summary>
    void ThrowIfLost();

    /// <summary>For how long no other worker can take over; null without a lease.</summary>
    TimeSpan? LeaseLeft => null;

    /// <summary>The database clock as this process knows it.</summary>
    DateTimeOffset Now { get; }

    /// <summary>Finds the step that has reserved a business effect.</summary>
    Task<(Guid RunId, string StepId, DateTimeOffset Until)?> HolderAsync(string guard, CancellationToken cancellationToken);

    /// <summary>Reads the shares that the effects of all steps hold of these allowances.</summary>
    Task<IReadOnlyList<(string Key, Share Share)>> SharesAsync(string[] allowances) => Task.FromResult<IReadOnlyList<(string, Share)>>([]);

    /// <summary>Whether the decision an effect comes with allows it.</summary>
    Task<DecisionAdmission> AdmitAsync(EffectIntent intent, CancellationToken cancellationToken);
}

/// <summary>A change to the row of an effect.</summary>
/// <param name="Intent">The effect.</param>
/// <param name="Status">Its new status.</param>
/// <param name="IsCall">A call is about to be made.</param>
/// <param name="Version">The version the row had; 0: there is none.</param>
/// <param name="Redeems">Consumes the intent's decision.</param>
internal sealed record EffectChange(EffectIntent Intent, EffectStatus Status, bool IsCall, int Version, bool Redeems = false);

/// <summary>Whether an append was stored.</summary>
internal enum AppendResult
{
    Stored,

    /// <summary>The effect's row is not as the caller believed: read the journal again. Or another step has read the message.</summary>
    Changed,

    /// <summary>Another step has reserved the business effect.</summary>
    Guarded,

    /// <summary>Another effect has consumed the decision.</summary>
    Refused,

    /// <summary>Another effect has taken from the same allowance, so the call must pass the gates again.</summary>
    Outdated,
}
