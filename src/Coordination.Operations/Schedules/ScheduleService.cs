using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Operations;

/// <summary>Manages schedules for an operator. Each change commits together with its audit entry.</summary>
internal sealed class ScheduleService(IUnitOfWorkFactory units, ScheduleStore store, AuditTrail audit)
{
    private readonly ScheduleTable table = new(units.Dialect);

    /// <summary>Names a schedule in the audit log.</summary>
    public static string TargetOf(string tenant, string name) => $"schedule {name} of tenant {tenant}";

    /// <summary>Returns a page of schedules without their plans, and the cursor of the next page.</summary>
    public async Task<(IReadOnlyList<ScheduleInfo> Rows, string? Next)> PageAsync(NameQuery query, CancellationToken cancellationToken)
    {
        var rows = await units.QueryAsync(
            query.Complete(units.Dialect, Sql.Raw(table.Infos(withPlan: false))).For(units.Dialect),
            table.ReadInfo,
            cancellationToken
        );
        return rows.Count > query.Size
            ? ([.. rows.Take(query.Size)], Cursor.Write(rows[query.Size - 1].Tenant, rows[query.Size - 1].Name))
            : (rows, null);
    }

    /// <exception cref="Refusal">There is no such schedule.</exception>
    public async Task<ScheduleInfo> GetAsync(string tenant, string name, bool withPlan, CancellationToken cancellationToken) =>
        await store.FindAsync(tenant, name, withPlan, cancellationToken) ?? throw Missing(tenant, name);

    public Task<ScheduleChange> PutAsync(Viewer viewer, Schedule schedule, string? reason, CancellationToken cancellationToken) =>
        DoAsync(
            new(
                viewer,
                AuditKind.SchedulePut,
                schedule.Tenant,
                schedule.Name,
                reason,
                $"{schedule.Options.Cron} in {schedule.Options.Zone}, plan {schedule.PlanName}"
            ),
            line => store.PutAsync(schedule, line, cancellationToken)
        );

    public Task<ScheduleChange> RetimeAsync(
        Viewer viewer,
        string tenant,
        string name,
        CronTimes times,
        string? reason,
        CancellationToken cancellationToken
    ) =>
        DoAsync(
            new(viewer, AuditKind.SchedulePut, tenant, name, reason, $"{times.Cron} in {times.Zone}"),
            line => store.RetimeAsync(tenant, name, times, line, cancellationToken)
        );

    public Task<ScheduleChange> SetPausedAsync(
        Viewer viewer,
        string tenant,
        string name,
        bool paused,
        string? reason,
        CancellationToken cancellationToken
    ) =>
        DoAsync(
            new(viewer, paused ? AuditKind.SchedulePause : AuditKind.ScheduleResume, tenant, name, reason),
            line => store.SetPausedAsync(tenant, name, paused, line, cancellationToken)
        );

    public Task DeleteAsync(Viewer viewer, string tenant, string name, string? reason, CancellationToken cancellationToken) =>
        DoAsync(
            new(viewer, AuditKind.ScheduleDelete, tenant, name, reason),
            line => store.DeleteAsync(tenant, name, line, cancellationToken)
        );

    public async Task<Guid> RunNowAsync(Viewer viewer, string tenant, string name, string? reason, CancellationToken cancellationToken)
    {
        var runId = Guid.CreateVersion7();
        await DoAsync(
            new(viewer, AuditKind.ScheduleRun, tenant, name, reason, RunId: runId),
            line => store.RunNowAsync(tenant, name, runId, line, cancellationToken)
        );
        return runId;
    }

    /// <exception cref="Refusal">There is no such schedule, or the store refuses the change.</exception>
    private async Task<ScheduleChange> DoAsync(AuditedAction action, Func<Statement, Task<ScheduleChange>> change)
    {
        var entry = new AuditEntry(
            action.Viewer,
            action.Kind,
            TargetOf(action.Tenant, action.Name),
            action.RunId,
            "done",
            action.Reason,
            action.Detail
        );
        var changed = await audit.ChangeThroughAsync(entry, ChangeOrRefuseAsync);
        return changed == ScheduleChange.NotFound ? throw Missing(action.Tenant, action.Name) : changed;

        async Task<ScheduleChange> ChangeOrRefuseAsync(Statement line)
        {
            try
            {
                return await change(line);
            }
            catch (Exception refused) when (refused is ArgumentException or InvalidOperationException { InnerException: null })
            {
                throw Refusal.Conflict(refused is ArgumentException invalid ? Text.Cause(invalid) : refused.Message);
            }
        }
    }

    private static Refusal Missing(string tenant, string name) => Refusal.NotFound($"There is no schedule '{name}' in tenant '{tenant}'");

    private sealed record AuditedAction(
        Viewer Viewer,
        string Kind,
        string Tenant,
        string Name,
        string? Reason,
        string? Detail = null,
        Guid? RunId = null
    );
}
