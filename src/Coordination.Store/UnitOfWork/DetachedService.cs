using Microsoft.Extensions.Hosting;

namespace Coordination.Store;

/// <summary>A background loop that inherits no ambient state from the code that starts the host.</summary>
internal abstract class DetachedService : BackgroundService
{
    public override Task StartAsync(CancellationToken cancellationToken) => Detached.Invoke(() => base.StartAsync(cancellationToken));
}
