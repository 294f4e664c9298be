using System.Net;
using System.Text.Json;
using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Api;

/// <summary>
/// Manages the schedules of entries, which all operators of a tenant share. Scheduled runs bypass a caller's admission limits,
/// so other callers have none. The methods throw <see cref="ToolRefusal"/>.
/// </summary>
internal sealed class ToolSchedules(ToolCatalog catalog, ToolRuns runs, ToolRunReads reads, ScheduleStore store, IUnitOfWorkFactory units)
{
    private readonly ScheduleService service = new(units, store, new AuditTrail(units));

    /// <summary>Returns how the requesters of an entry's scheduled runs begin.</summary>
    public static string RequesterPrefix(string entry) => ScheduleRuns.Requester($"{entry}/");

    /// <summary>Checks the caller's roles, the entry and the key. A refusal is audited under <paramref name="kind"/>.</summary>
    public async Task<CallerSchedule> OpenAsync(
        Caller caller,
        ServedTool tool,
        string key,
        string kind,
        CancellationToken cancellationToken
    )
    {
        var (tenant, name) = (caller.RequireTenant(), $"{tool.Name}/{key}");
        var entry = new AuditEntry(caller.Viewer, kind, ScheduleService.TargetOf(tenant, Text.Bounded(name, 100)), null, "done");
        await runs.RequireAsync(caller, MonitorRole.Operator, entry, cancellationToken);
        await runs.RequireAsync(caller, tool.Role, entry, cancellationToken);
        return tool.IsConversation
            ? throw new ToolRefusal(RefusalCode.NotFound, "This agent holds conversations, which have no schedules.")
            : new CallerSchedule(caller, tool, key, tenant, Valid(() => Schedule.CheckName(name)));
    }

    /// <summary>Stores the entry's plan as it is now, with the caller's input and limits.</summary>
    public async Task<ScheduleInfo> PutAsync(
        CallerSchedule schedule,
        JsonElement input,
        RequestedLimits limits,
        ScheduleOptions options,
        CancellationToken cancellationToken
    )
    {
        if (schedule.Tool.FairnessKey is { Kind: FairnessSource.OfLabel })
            throw new ToolRefusal(
                RefusalCode.InvalidInput,
                "This agent takes its fairness key from a label, and a schedule has no labels. Schedule an entry with another fairnessKey."
            );
        var plan = (await catalog.ResolveAsync(schedule.Tool, cancellationToken)).PlanFor(input, schedule.Caller.InputName);
        // The HTTP API finds a run's entry by its name.
        plan = limits.Lower(plan, reads.HostLimits) with
        {
            Name = schedule.Tool.Name,
        };
        options = options with
        {
            Tenant = schedule.Tenant,
            FairnessKey = schedule.Tool.FairnessKey is { } source ? FairnessKeys.Of(source, schedule.Caller, labels: null) : null,
            Priority = schedule.Tool.Priority,
        };
        var defined = Valid(() => Schedule.Define(schedule.Name, plan, options));
        await TranslatedAsync(service.PutAsync(schedule.Caller.Viewer, defined, reason: null, cancellationToken));
        return await GetAsync(schedule, cancellationToken);
    }

    public async Task<ScheduleInfo> GetAsync(CallerSchedule schedule, CancellationToken cancellationToken) =>
        await store.FindAsync(schedule.Tenant, schedule.Name, withPlan: false, cancellationToken) ?? throw Unknown();

    public Task DeleteAsync(CallerSchedule schedule, CancellationToken cancellationToken) =>
        TranslatedAsync(service.DeleteAsync(schedule.Caller.Viewer, schedule.Tenant, schedule.Name, reason: null, cancellationToken));

    private static T Valid<T>(Func<T> check)
    {
        try
        {
            return check();
        }
        catch (ArgumentException invalid)
        {
            throw new ToolRefusal(RefusalCode.InvalidRequest, Text.Cause(invalid));
        }
    }

    private static async Task TranslatedAsync(Task change)
    {
        try
        {
            await change;
        }
        catch (Refusal refusal)
        {
            throw refusal.Status == HttpStatusCode.NotFound ? Unknown() : new ToolRefusal(RefusalCode.Rejected, refusal.Message);
        }
    }

    private static ToolRefusal Unknown() => new(RefusalCode.NotFound, "There is no such schedule.");
}

/// <summary>A schedule that a caller may manage. It need not exist.</summary>
/// <param name="Caller">The caller.</param>
/// <param name="Tool">The agent's entry.</param>
/// <param name="Key">The name as the caller knows it.</param>
/// <param name="Tenant">The schedule's tenant.</param>
/// <param name="Name">The name in the database, which begins with the entry's.</param>
internal sealed record CallerSchedule(Caller Caller, ServedTool Tool, string Key, string Tenant, string Name);
