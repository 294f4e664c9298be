using Coordination.Contracts.V1;

namespace Coordination.Workers;

/// <summary>
/// Manages schedules, which start a plan at the times of a cron expression. It needs an operator's login, not a team's. Register it with
/// <c>services.AddRunClient()</c>. A null <c>tenant</c> means the tenant of the calling step, or <c>default</c> outside a step.
/// </summary>
public sealed class ScheduleClient
{
    private readonly ScheduleStore store;
    private readonly ClientChecks checks;

    internal ScheduleClient(ScheduleStore store, ClientChecks checks) => (this.store, this.checks) = (store, checks);

    /// <summary>
    /// Adds a schedule, or replaces its plan and options. Putting the same schedule again changes nothing, and a paused schedule stays paused, so an application can
    /// call this at every start.
    /// </summary>
    /// <param name="name">Unique within the tenant: 1 to 100 ASCII letters, digits and <c>- _ . /</c>.</param>
    /// <param name="plan">What to run. <c>{scheduledAt}</c> in a string of an input is replaced by the occurrence.</param>
    /// <param name="options">When to run it.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    /// <exception cref="ArgumentException">The name, the plan, the expression, the zone or another option is invalid; the message names the cause.</exception>
    /// <exception cref="InvalidOperationException">The installation has 10,000 schedules, or the database is not set up.</exception>
    public async Task<ScheduleInfo> PutAsync(
        string name,
        RunPlan plan,
        ScheduleOptions options,
        CancellationToken cancellationToken = default
    )
    {
        await CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(plan);
        ArgumentNullException.ThrowIfNull(options);
        PlanBuilder.ReportLosses(plan, checks.WarnOrRefuse);
        var schedule = Schedule.Define(name, plan, options);
        try
        {
            await store.PutAsync(schedule, audit: null, cancellationToken);
        }
        catch (Exception error) when (error is not Persistence.TeamRightException && DatabaseSetup.FaultOf(error) is { } fault)
        {
            throw new InvalidOperationException($"The schedule was not stored: {fault}.", error);
        }

        return await GetAsync(name, schedule.Tenant, cancellationToken)
            ?? throw new InvalidOperationException($"Schedule '{name}' was stored, and another program deleted it at once.");
    }

    /// <summary>Returns a schedule with its plan; null if there is none.</summary>
    public async Task<ScheduleInfo?> GetAsync(string name, string? tenant = null, CancellationToken cancellationToken = default)
    {
        await CallerContext.Leave();
        return await store.FindAsync(CurrentStep.TenantOf(tenant), Schedule.CheckName(name), withPlan: true, cancellationToken);
    }

    /// <summary>Returns the schedules of one tenant or, without one, of all tenants, ordered by tenant and name.</summary>
    public async Task<IReadOnlyList<ScheduleInfo>> ListAsync(string? tenant = null, CancellationToken cancellationToken = default)
    {
        await CallerContext.Leave();
        return await store.ListAsync(tenant is null ? null : CurrentStep.TenantOf(tenant), cancellationToken);
    }

    /// <summary>Stops starting runs. Runs that have started continue.</summary>
    /// <exception cref="ArgumentException">There is no such schedule.</exception>
    public async Task PauseAsync(string name, string? tenant = null, CancellationToken cancellationToken = default)
    {
        await CallerContext.Leave();
        Require(
            name,
            await store.SetPausedAsync(CurrentStep.TenantOf(tenant), Schedule.CheckName(name), paused: true, audit: null, cancellationToken)
        );
    }

    /// <summary>Continues with the next occurrence. Those during the pause are neither started nor counted.</summary>
    /// <exception cref="ArgumentException">There is no such schedule, or this machine lacks its zone.</exception>
    public async Task ResumeAsync(string name, string? tenant = null, CancellationToken cancellationToken = default)
    {
        await CallerContext.Leave();
        Require(
            name,
            await store.SetPausedAsync(
                CurrentStep.TenantOf(tenant),
                Schedule.CheckName(name),
                paused: false,
                audit: null,
                cancellationToken
            )
        );
    }

    /// <summary>Submits an extra run, also while the schedule is paused. The next occurrence does not move.</summary>
    /// <returns>The run's id, for <see cref="RunClient.WaitAsync(Guid, TimeSpan, CancellationToken)"/>.</returns>
    /// <exception cref="ArgumentException">There is no such schedule, or this machine lacks its zone.</exception>
    /// <exception cref="InvalidOperationException">The schedule skips overlaps, and an earlier run has not ended.</exception>
    public async Task<Guid> RunNowAsync(string name, string? tenant = null, CancellationToken cancellationToken = default)
    {
        await CallerContext.Leave();
        return await CurrentStep.OnceAsync(
            "run of a schedule",
            new { name, tenant },
            id => SubmitAsync(name, tenant, id ?? Guid.CreateVersion7(), cancellationToken),
            cancellationToken
        );
    }

    private async Task<Guid> SubmitAsync(string name, string? tenant, Guid runId, CancellationToken cancellationToken)
    {
        await CurrentStep.FlushAsync();
        Require(
            name,
            await store.RunNowAsync(CurrentStep.TenantOf(tenant), Schedule.CheckName(name), runId, audit: null, cancellationToken)
        );
        return runId;
    }

    /// <summary>Deletes a schedule. Runs that have started continue.</summary>
    /// <returns>False if there was no such schedule.</returns>
    public async Task<bool> DeleteAsync(string name, string? tenant = null, CancellationToken cancellationToken = default)
    {
        await CallerContext.Leave();
        return await store.DeleteAsync(CurrentStep.TenantOf(tenant), Schedule.CheckName(name), audit: null, cancellationToken)
            != ScheduleChange.NotFound;
    }

    private static void Require(string name, ScheduleChange change)
    {
        if (change == ScheduleChange.NotFound)
        {
            throw new ArgumentException($"There is no schedule '{name}' in this tenant.", nameof(name));
        }
    }
}
