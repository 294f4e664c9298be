using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Locks;

namespace Coordination.Sagas.Runs;

/// <summary>Brings the lock table in line with one decision of a run that has locks. An instance serves one message.</summary>
/// <param name="store">The lock table.</param>
/// <param name="runId">The run.</param>
/// <param name="before">The run before the decision; null for a new run.</param>
/// <param name="isWake">Whether the message asks the run to check the requests that it already has.</param>
/// <param name="delivery">The message.</param>
internal sealed class RunLocking(LockStore store, Guid runId, RunState? before, bool isWake, RunDelivery delivery)
{
    private readonly LockChanges changes = new(runId, before?.LockRequests() ?? []);
    private readonly string tenant = delivery.Cause.Tenant;

    /// <summary>Applies the decision's requests. Returns the context for deciding again if that has revealed grants or an operator's release, and null otherwise.</summary>
    public async ValueTask<RunContext?> ApplyAsync(Decision decision, RunContext known)
    {
        var (work, _, _, token) = delivery;
        var wanted = decision.Next.LockRequests();
        if (changes.Missing(wanted, isWake) is { Length: > 0 } names)
        {
            changes.Load(names, await store.LoadAsync(work, tenant, runId, names, token));
            Failpoint.Hit(Failpoints.LocksRead);
        }
        if (isWake && known.Revoked.Count == 0 && changes.Revoked is { Count: > 0 } revoked)
            return known with { Revoked = revoked };
        var grants = changes.Apply(wanted, isWake, decision.Next.HasEndedInDoubt);
        if (grants.Count == 0)
            return null;
        var granted = known.Granted.ToDictionary();
        foreach (var key in grants)
            granted[key] = wanted[key].Records is { } records ? await RecordsAsync([.. records], decision) : [];
        return known with { Granted = granted };
    }

    /// <summary>Adds the changes to the unit of work, and returns the runs to wake.</summary>
    public async ValueTask<IEnumerable<Guid>> StoreAsync(RunLimits limits)
    {
        await store.StoreAsync(delivery.Work, tenant, runId, changes, limits.LockDelay, delivery.Token);
        return changes.ToWake;
    }

    /// <summary>Reads records, including what this decision writes: a step can be granted the record that its predecessor has just changed.</summary>
    private async ValueTask<Dictionary<string, RecordValue>> RecordsAsync(string[] names, Decision decision)
    {
        var records = await store.RecordsAsync(delivery.Work, tenant, names, delivery.Token);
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
