using System.Text.Json;
using Coordination.Contracts;
using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Operations;

/// <summary>Releases locks and writes shared records for an operator. Each change commits together with its audit entry.</summary>
internal sealed class LockService(IUnitOfWorkFactory units, LockAdmin locks, RecordClient records, AuditTrail audit)
{
    /// <summary>Names a lock or a record in the audit log.</summary>
    public static string Target(string what, string tenant, string name) => $"{what} {name} of tenant {tenant}";

    /// <exception cref="Refusal">The run does not hold the lock.</exception>
    public async Task<LockReleased> ReleaseAsync(
        Viewer viewer,
        string tenant,
        string name,
        Guid holder,
        string? reason,
        CancellationToken cancellationToken
    )
    {
        holder = await JoinedRuns.ResolveAsync(units, holder, cancellationToken);
        var entry = new AuditEntry(viewer, AuditKind.LockRelease, Target("lock", tenant, name), holder, "done", reason);
        IReadOnlyList<Guid> runs = [];
        await audit.ChangeAsync(
            entry,
            async work =>
            {
                runs = await locks.ReleaseAsync(work, tenant, name, holder, viewer.Name, cancellationToken);
                return runs.Count > 0
                    ? entry
                    : throw Refusal.Conflict(
                        $"Run {holder} does not hold lock {LockNames.Quoted(name)} of tenant '{tenant}', or is releasing it already. Nothing was released."
                    );
            },
            cancellationToken
        );
        return new LockReleased(runs);
    }

    /// <exception cref="Refusal">The value is invalid, or the record has another version or is locked.</exception>
    public async Task<RecordWritten> PutAsync(
        Viewer viewer,
        string tenant,
        string name,
        JsonElement value,
        long ifVersion,
        string? reason,
        CancellationToken cancellationToken
    )
    {
        if (RecordTable.Fault(name, value) is { } fault)
            throw Refusal.BadRequest(
                "The value is invalid",
                new BodyProblem(ReasonCode.ContractInvalid, "json", $"Nothing was written: {fault}.")
            );
        // Every viewer reads the audit log, so it names the version and not the value.
        var entry = new AuditEntry(viewer, AuditKind.RecordPut, Target("record", tenant, name), null, "done", reason);
        var version = 0L;
        await audit.ChangeAsync(
            entry,
            async work =>
            {
                try
                {
                    version = await records.PutAsync(work, name, value, ifVersion, tenant, viewer.Name, cancellationToken);
                    return entry with { Detail = $"version {version}" };
                }
                catch (RecordConflictException conflict)
                {
                    throw Refusal.Conflict(conflict.Message, ReasonCode.VersionConflict);
                }
            },
            cancellationToken
        );
        return new RecordWritten(version);
    }
}
