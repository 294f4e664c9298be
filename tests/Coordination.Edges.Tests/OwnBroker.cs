using Coordination.Testing;

namespace Coordination.Edges.Tests;

/// <summary>A broker for the tests of one class, which disturb it one after the other.</summary>
public sealed class OwnBroker : IAsyncLifetime
{
    public RabbitServer Server { get; private set; } = null!;

    public async ValueTask InitializeAsync() =>
        Server = await TestServers.StartDedicatedRabbitAsync(TestContext.Current.CancellationToken, hostNetwork: true);

    public ValueTask DisposeAsync() => Server?.DisposeAsync() ?? ValueTask.CompletedTask;
}
