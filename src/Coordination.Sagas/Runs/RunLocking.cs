using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Locks;

namespace Coordination.Sagas.Runs;

/// <summary>Compares one decision of a run with the lock table. An instance serves one message.</summary>
/// <param name="runId">The run.</param>
/// <param name="before">The run before the decision; null for a new run.</param>
/// <param name="isWake">Whether the message asks the run to check the requests that it already has.</param>
/// <param name="loadQueues">Serializes names with other transactions and reads their rows.</param>
/// <param name="loadRecords">Reads the current versions of shared records.</param>
internal sealed class RunLocking(
    Guid runId,
    RunState? before,
    bool isWake,
    Func<string[], ValueTask<IReadOnlyList<LockRow>>> loadQueues,
    Func<string[], ValueTask<Dictionary<string, RecordValue>>> loadRecords
)
{
    /// <summary>What the caller stores once the decision is final.</summary>
    public LockChanges Changes { get; } = new(runId, before?.LockRequests() ?? []);

    /// <summary>Applies the decision's requests. Returns the context for deciding again if that has revealed grants or an operator's release, and null otherwise.</summary>
    public async ValueTask<RunContext?> ApplyAsync(Decision decision, RunContext known)
    {
        var wanted = decision.Next.LockRequests();
        if (Changes.Missing(wanted, isWake) is { Length: > 0 } names)
        {
            Changes.Load(names, await loadQueues(names));
            Failpoint.Hit(Failpoints.LocksRead);
        }
        if (isWake && known.Revoked.Count == 0 && Changes.Revoked is { Count: > 0 } revoked)
            return known with { Revoked = revoked };
        var grants = Changes.Apply(wanted, isWake, decision.Next.HasEndedInDoubt);
        if (grants.Count == 0)
            return null;
        var granted = known.Granted.ToDictionary();
        foreach (var key in grants)
            granted[key] = wanted[key].Records is { } records ? await RecordsAsync([.. records], decision) : [];
        return known with { Granted = granted };
    }

    /// <summary>Reads records, including what this decision writes: a step can be granted the record that its predecessor has just changed.</summary>
    private async ValueTask<Dictionary<string, RecordValue>> RecordsAsync(string[] names, Decision decision)
    {
        var records = await loadRecords(names);
        foreach (
            var written in decision
                .Actions.OfType<RunAction.WriteRecord>()
                .Select(write => write.Version)
                .Where(one => records.ContainsKey(one.Name))
        )
            records[written.Name] = new RecordValue { Version = written.Version, Value = written.Value };
        return records;
    }
}
