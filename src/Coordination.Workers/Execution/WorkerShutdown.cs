using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.Workers;

/// <summary>
/// Shuts a worker down gracefully, while the bus and lease renewal still run:
/// 1. the worker accepts no new work, and stores arriving commands for other workers;
/// 2. running agents may finish within the grace period;
/// 3. the remaining attempts are cancelled and their claims released. Shutdown never fails a step;
/// 4. the worker returns its permits of backends.
/// </summary>
internal sealed class WorkerShutdown(
    RunningAttempts running,
    WorkerStop stop,
    BackendSync backends,
    WorkerOptions options,
    TimeProvider time,
    ILogger<WorkerShutdown> logger
) : IHostedLifecycleService
{
    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        stop.Begin();
        await EndAttemptsAsync(cancellationToken);
        await backends.LeaveAsync(cancellationToken);
    }

    private async Task EndAttemptsAsync(CancellationToken cancellationToken)
    {
        var attempts = running.All;
        if (attempts.Count == 0)
        {
            return;
        }

        logger.Stopping(attempts.Count, options.ShutdownGrace.TotalSeconds);
        await WaitAsync(attempts, options.ShutdownGrace, cancellationToken);

        // Deliveries in flight may have made more claims, which are being released.
        attempts = running.All;
        foreach (var attempt in attempts)
        {
            attempt.Stop(StopCause.Shutdown);
        }

        await WaitAsync(attempts, options.CancelGrace + TimeSpan.FromSeconds(2), cancellationToken);
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private async Task WaitAsync(IReadOnlyList<Attempt> attempts, TimeSpan atMost, CancellationToken cancellationToken) =>
        await Task.WhenAny(Task.WhenAll(attempts.Select(attempt => attempt.Completion)), Task.Delay(atMost, time, cancellationToken));
}
