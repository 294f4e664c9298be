using System.Data.Common;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Coordination.Persistence;

/// <summary>Reports unhealthy if the oldest due row has waited too long, or the database is unresponsive or read-only. Reports degraded if a
/// destination rejects messages or dead letters are open.</summary>
internal sealed class OutboxHealth(IOutboxStore store, OutboxDelivery delivery) : IHealthCheck
{
    private static readonly TimeSpan Late = TimeSpan.FromSeconds(60);

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        try
        {
            var figures = await store.FiguresAsync(cancellationToken).ConfigureAwait(false);
            var data = new Dictionary<string, object>
            {
                ["backlog"] = figures.Backlog,
                ["timers"] = figures.Timers,
                ["oldestDueSeconds"] = figures.OldestDue.TotalSeconds,
                ["deadLetters"] = figures.Dead,
            };
            if (figures.IsReadOnly)
            {
                return HealthCheckResult.Unhealthy(
                    "The database is read-only: nothing is accepted until it is writable again.",
                    data: data
                );
            }

            if (figures.OldestDue > Late)
            {
                return HealthCheckResult.Unhealthy(
                    $"The oldest due message has been waiting for {figures.OldestDue.TotalSeconds:F0} s: is the broker up?",
                    data: data
                );
            }

            if (delivery.Refusing is { Count: > 0 } refusing)
            {
                return HealthCheckResult.Degraded(
                    $"Messages are waiting for destinations that refuse them: {string.Join(", ", refusing)}. The last error of each is in the outbox.",
                    data: data
                );
            }

            return figures.Dead > 0
                ? HealthCheckResult.Degraded(
                    $"{figures.Dead} dead letters wait for a decision: see `coordination dead-letters list`.",
                    data: data
                )
                : HealthCheckResult.Healthy("Messages are being sent on time.", data);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            return HealthCheckResult.Unhealthy(
                (e as DbException ?? e.InnerException as DbException)?.SqlState is "28P01" or "28000"
                    ? "The database refuses the user or the password."
                    : "The database is not responding.",
                e
            );
        }
    }
}
