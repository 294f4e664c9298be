namespace Coordination.Store;

/// <summary>A background service that makes one pass in every interval. A pass that fails does not end it.</summary>
internal abstract class PeriodicService(TimeSpan interval, TimeProvider time) : DetachedService
{
    protected TimeProvider Time => time;

    /// <summary>Whether the first pass is made at the start, and not after one interval.</summary>
    protected virtual bool StartsAtOnce => false;

    protected sealed override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(interval, time);
        var hasFailed = false;
        for (var isDue = StartsAtOnce; isDue || await timer.WaitForNextTickAsync(stoppingToken); isDue = false)
        {
            try
            {
                await PassAsync(stoppingToken);
                hasFailed = false;
            }
            catch (Exception) when (stoppingToken.IsCancellationRequested)
            {
                return;
            }
            catch (Exception error)
            {
                OnFailure(error, isRepeated: hasFailed);
                hasFailed = true;
            }
        }
    }

    protected abstract Task PassAsync(CancellationToken cancellationToken);

    /// <param name="error">Why the pass has failed.</param>
    /// <param name="isRepeated">Whether the previous pass failed too.</param>
    protected abstract void OnFailure(Exception error, bool isRepeated);
}
