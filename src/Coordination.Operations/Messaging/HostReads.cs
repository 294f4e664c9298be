using Coordination.Sagas.Runs;

namespace Coordination.Operations;

/// <summary>Reads which hosts are running, for a monitor that may be part of one.</summary>
internal sealed class HostReads(Reads reads, IServiceProvider services)
{
    public Task<HostPresence> GetAsync(CancellationToken cancellationToken) =>
        HostPresence.ReadAsync(reads, isHere: services.GetService<WaitSweep>() is not null, cancellationToken);
}
