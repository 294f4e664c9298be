using Coordination.Persistence;
using Microsoft.Extensions.Logging;

namespace Coordination.Sagas.Claims;

/// <summary>
/// Releases the held commands that no reply will release: their workers turned out to use the library, or their hold committed after the last reply. Each pass starts
/// from the stored holds, so it also covers other hosts and rollbacks. While nothing is held, a pass is one read.
/// </summary>
internal sealed partial class CommandSweep(
    IUnitOfWorkFactory units,
    CommandWindow window,
    Attempts attempts,
    TimeProvider time,
    ILogger<CommandSweep> logger
) : PeriodicService(Every, time)
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(1);

    protected override async Task PassAsync(CancellationToken cancellationToken)
    {
        foreach (var agentType in await window.HeldTypesAsync(cancellationToken))
            await ReleaseAsync(agentType, cancellationToken);
    }

    protected override void OnFailure(Exception error, bool isRepeated)
    {
        // Other services report an unavailable or unmigrated database.
        if (!isRepeated && !Outage.Is(error) && DatabaseSetup.FaultOf(error) is null)
            LogFailed(error);
    }

    private async Task ReleaseAsync(string agentType, CancellationToken cancellationToken)
    {
        await using var work = units.Create(alone: true);
        if (await attempts.AreClaimedAsync(work, agentType, cancellationToken, fresh: true))
            await window.ReleaseAsync(work, agentType, cancellationToken);
        else
            await window.RefillAsync(work, agentType, cancellationToken);
        await work.CommitAsync(cancellationToken);
    }

    [LoggerMessage(4135, LogLevel.Warning, "Held commands could not be released; the host tries again every second")]
    private partial void LogFailed(Exception error);
}
