using Microsoft.Extensions.Hosting;

namespace Coordination.Store;

/// <summary>A background loop that inherits no ambient state from the code that starts the host.</summary>
internal abstract class DetachedService : BackgroundService
{
    private Task? watched;
    private volatile bool isStopped;
    private volatile bool isDisposed;

    /// <summary>The loop as the host sees it. A host that was not stopped would report the loop's cancellation at disposal as a failure.</summary>
    public override Task? ExecuteTask => watched;

    public override Task StartAsync(CancellationToken cancellationToken) =>
        Detached.Invoke(() =>
        {
            var started = base.StartAsync(cancellationToken);
            watched = WatchAsync(base.ExecuteTask!);
            return started;
        });

    public override Task StopAsync(CancellationToken cancellationToken)
    {
        isStopped = true;
        return base.StopAsync(cancellationToken);
    }

    public override void Dispose()
    {
        isDisposed = true;
        base.Dispose();
    }

    private async Task WatchAsync(Task loop)
    {
        try
        {
            await loop.ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (isStopped)
        {
            // A host that still runs would take the cancellation for a failure, and rethrow it when it stops.
        }
        catch (Exception) when (isDisposed)
        {
            // The disposal has cancelled the loop, or has taken a service from it.
        }
    }
}
