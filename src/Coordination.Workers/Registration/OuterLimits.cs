using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Coordination.Workers;

/// <summary>Raises or reports the limits that would override a worker's settings.</summary>
internal sealed partial class OuterLimits(
    WorkerOptions worker,
    IOptions<HostOptions> host,
    IServiceProvider services,
    ILogger<OuterLimits> logger
) : IHostedService
{
    private static readonly TimeSpan DefaultShutdownTimeout = new HostOptions().ShutdownTimeout;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        var (needed, allowed) = (worker.ShutdownGrace + worker.CancelGrace + WorkerShutdown.ReleaseTime, host.Value.ShutdownTimeout);
        if (allowed < needed && allowed != Timeout.InfiniteTimeSpan && !worker.DrainsBeforeShutdown)
        {
            if (allowed == DefaultShutdownTimeout && ProgramDefaults.Of(services).ExtendsShutdownTimeout)
            {
                host.Value.ShutdownTimeout += needed;
            }
            else
            {
                LogShutdownIsCut(allowed.TotalSeconds, needed.TotalSeconds);
            }
        }

        if (worker.AnnounceInterval > Announcer.MaxInterval)
        {
            LogIntervalIsCut(Announcer.MaxInterval.TotalSeconds);
        }

        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    [LoggerMessage(
        3265,
        LogLevel.Warning,
        "HostOptions.ShutdownTimeout ends a shutdown after {Allowed} s, but ShutdownGrace and CancelGrace need {Needed} s. Raise it, or calls may be interrupted"
    )]
    private partial void LogShutdownIsCut(double allowed, double needed);

    [LoggerMessage(3266, LogLevel.Warning, "AnnounceInterval is capped at {Seconds} s, because a silent worker counts as gone")]
    private partial void LogIntervalIsCut(double seconds);
}
