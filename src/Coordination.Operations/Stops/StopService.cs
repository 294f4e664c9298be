using Coordination.Workers;

namespace Coordination.Operations;

/// <summary>Sets and ends stops for an operator.</summary>
internal sealed class StopService(StopClient stops, AuditTrail audit)
{
    /// <summary>Commits the stop, and then waits until it is in force. Repeating a request with its id returns the first stop.</summary>
    /// <exception cref="ArgumentException">An argument is out of range, or the run does not exist or has ended.</exception>
    /// <exception cref="StopIdTakenException">Another stop has the id.</exception>
    public async Task<StopInForce> SetAsync(
        Viewer viewer,
        Guid id,
        StopTarget target,
        string? note,
        TimeSpan? length,
        CancellationToken cancellationToken
    )
    {
        var scope = target.Scope ?? StopScopes.Run(target.RunId);
        var entry = new AuditEntry(viewer, AuditKind.StopSet, scope, null, "done");
        await audit.ChangeAsync(
            entry,
            async work =>
            {
                (scope, var isNew) = await stops.AddAsync(work, id, target, viewer.Name, note, length, cancellationToken);
                return isNew ? entry with { Target = scope, Reason = note, Detail = $"stop {id}" } : null;
            },
            cancellationToken
        );
        return await stops.WaitUntilInForceAsync(id, scope, cancellationToken);
    }

    /// <summary>Returns false if the stop has already ended.</summary>
    public Task<bool> EndAsync(Viewer viewer, FleetStop stop, CancellationToken cancellationToken)
    {
        var entry = new AuditEntry(viewer, AuditKind.StopEnd, stop.Covers, null, "done", Detail: $"stop {stop.Id}");
        return audit.ChangeAsync(
            entry,
            async work => await StopStore.EndAsync(work, stop.Id, viewer.Name, cancellationToken) ? entry : null,
            cancellationToken
        );
    }
}
