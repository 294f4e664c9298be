using System.Data.Common;
using Coordination.Persistence;
using Microsoft.Extensions.Logging;

namespace Coordination.Workers;

/// <summary>Periodically deletes old effects and journals. A team's database role may not delete them, so the hosts do it for teams.</summary>
internal sealed class EffectRetention(
    IUnitOfWorkFactory units,
    WorkerOptions options,
    TimeProvider time,
    Func<double> jitter,
    ILogger<EffectRetention> logger
) : DetachedService
{
    private static readonly TimeSpan Every = TimeSpan.FromMinutes(30);
    private readonly OldJournals journals = new(units);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            await Task.Delay(Every * (0.5 + jitter()), time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            try
            {
                while (!stoppingToken.IsCancellationRequested && (await SweepAsync(stoppingToken)).More) { }
            }
            catch (DbException error) when (error.SqlState == DatabaseSetup.NotAllowed)
            {
                return;
            }
            catch (Exception error) when (!stoppingToken.IsCancellationRequested)
            {
                if (DatabaseSetup.FaultOf(error) is null)
                {
                    logger.CleanFailed(error);
                }
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }

    internal Task<(int Runs, bool More)> SweepAsync(CancellationToken cancellationToken) =>
        journals.RemoveAsync(options.KeepEffects, cancellationToken);
}
