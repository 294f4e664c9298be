using Coordination.Testing;

namespace Coordination.Bench.Workloads;

/// <summary>PostgreSQL and RabbitMQ, each started when a contestant first needs it.</summary>
internal sealed class Servers : IAsyncDisposable
{
    private PostgresServer? postgres;
    private RabbitServer? rabbit;

    public async Task<PostgresServer> PostgresAsync(CancellationToken ct) =>
        postgres ??= await TestServers.StartDedicatedPostgresAsync(ct, durable: true, hostNetwork: true);

    public async Task<RabbitServer> RabbitAsync(CancellationToken ct) =>
        rabbit ??= await TestServers.StartDedicatedRabbitAsync(ct, hostNetwork: true);

    public async ValueTask DisposeAsync()
    {
        if (rabbit is not null)
            await rabbit.DisposeAsync();
        if (postgres is not null)
            await postgres.DisposeAsync();
    }
}
