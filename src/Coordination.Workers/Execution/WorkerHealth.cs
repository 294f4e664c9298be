using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Coordination.Workers;

/// <summary>
/// Health check <c>agents</c>. It is unhealthy when lease renewals have failed for so long that running work is lost, or when agents that ignore
/// cancellation hold every slot of their type. Only a restart frees those slots. It is also unhealthy while the intake is paused.
/// </summary>
internal sealed class WorkerHealth(
    IEnumerable<AgentRegistration> agents,
    LeaseRenewer keeper,
    RunningAttempts running,
    WorkerStop stop,
    WorkerOptions options
) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var types = agents.DistinctBy(agent => agent.Type).ToList();
        var data = types.ToDictionary(
            agent => agent.Type,
            object (agent) =>
                $"{agent.Slots.Occupied} of {agent.Slots.Count} slots taken"
                + (agent.Slots.Hanging > 0 ? $", {agent.Slots.Hanging} by attempts that ignore cancellation" : ""),
            StringComparer.Ordinal
        );
        var hanging = types.Where(agent => agent.Slots.Hanging > 0).ToList();
        var result = keeper.Failing switch
        {
            null when stop.PauseReason is { } reason => HealthCheckResult.Unhealthy(reason, null, data),
            null when hanging.Find(agent => agent.Slots.Hanging >= agent.Slots.Count) is { } full => HealthCheckResult.Unhealthy(
                $"Agent {full.Type} cannot accept work: all of its {full.Slots.Count} slots are held by attempts that ignore cancellation. "
                    + "Restart the process, and make the agent observe its cancellation token.",
                null,
                data
            ),
            null when hanging.Count > 0 => HealthCheckResult.Degraded(
                $"Some attempts ignore cancellation and still hold their slots: {string.Join(", ", hanging.Select(agent => $"{agent.Type} ({agent.Slots.Hanging})"))}.",
                null,
                data
            ),
            null => HealthCheckResult.Healthy($"{running.Count} attempts are running.", data),
            { } time when time < options.LeaseTtl / 2 => HealthCheckResult.Degraded(
                $"Leases could not be renewed for {time.TotalSeconds:0} s.",
                null,
                data
            ),
            { } time => HealthCheckResult.Unhealthy(
                $"Leases could not be renewed for {time.TotalSeconds:0} s: other workers can take over the running attempts. Is the database reachable?",
                null,
                data
            ),
        };
        return Task.FromResult(result);
    }
}
