using System.Data.Common;
using Coordination.Persistence;

namespace Coordination.Host.Serving;

/// <summary>Renews this host's lease. A host that stops lets it expire, so that a quick restart raises no alert.</summary>
internal sealed partial class HeartbeatSender(IUnitOfWorkFactory units, ILogger<HeartbeatSender> logger)
    : PeriodicService(HostPresence.Lease / 4, TimeProvider.System)
{
    protected override bool StartsAtOnce => true;

    protected override Task PassAsync(CancellationToken cancellationToken) =>
        HostPresence.RenewAsync(units, $"{Environment.MachineName}-{Environment.ProcessId}", cancellationToken);

    // Other services report an unavailable database.
    protected override void OnFailure(Exception error, bool isRepeated) =>
        LogFailed(isRepeated || error is DbException { IsTransient: true } ? LogLevel.Debug : LogLevel.Warning, error);

    [LoggerMessage(EventId = 7311, Message = "Storing the heartbeat failed; the monitor may show this host as stopped")]
    private partial void LogFailed(LogLevel level, Exception error);
}
