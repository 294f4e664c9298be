using Coordination.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Host.Tests.Databases;

/// <summary>The application on a PostgreSQL database of its own.</summary>
public sealed class PostgresApplication : Application
{
    public override async ValueTask InitializeAsync()
    {
        Database = await (await TestServers.Postgres(Cancel)).NewInstallationAsync(Cancel);
        var broker = (await (await TestServers.Rabbit(Cancel)).NewVirtualHostAsync(Cancel)).ToString();
        await StartAsync(coordination => coordination.UseRabbitMq(broker).UsePostgres(Database));
    }

    protected override Task CleanUpAsync() => Task.CompletedTask;
}
