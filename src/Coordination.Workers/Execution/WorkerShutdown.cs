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
    /// <summary>How long the worker waits for the commits that release its cancelled attempts.</summary>
    public static readonly TimeSpan ReleaseTime = TimeSpan.FromSeconds(2);

    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        stop.Begin();
        await EndAttemptsAsync(endProcesses: null, cancellationToken);
        await backends.LeaveAsync(cancellationToken);
    }

    /// <summary>Lets the running attempts finish, and releases those that exceed the grace period.</summary>
    /// <param name="endProcesses">Ends the other processes in which cancelled agents run. Their claims are released afterwards.</param>
    /// <param name="cancellationToken">Ends the grace period.</param>
    public async Task EndAttemptsAsync(Func<Task>? endProcesses, CancellationToken cancellationToken)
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
        var processesEnded = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        foreach (var attempt in attempts)
        {
            attempt.ProcessesEnded = endProcesses is null ? attempt.ProcessesEnded : processesEnded.Task;
            attempt.Stop(StopCause.Shutdown);
        }

        if (attempts.Count > 0 && endProcesses is not null)
        {
            await endProcesses();
        }

        processesEnded.SetResult();
        await WaitAsync(attempts, options.CancelGrace + ReleaseTime, cancellationToken);
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private async Task WaitAsync(IReadOnlyList<Attempt> attempts, TimeSpan atMost, CancellationToken cancellationToken) =>
        await Task.WhenAny(Task.WhenAll(attempts.Select(attempt => attempt.Completion)), Task.Delay(atMost, time, cancellationToken));
}
