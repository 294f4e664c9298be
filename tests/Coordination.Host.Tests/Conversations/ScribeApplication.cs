using Coordination.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Host.Tests.Conversations;

/// <summary>A host with the agent <see cref="Scribe"/>.</summary>
public abstract class ScribeApplication(bool onServers) : IAsyncLifetime
{
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-conversations-");
    private IHost host = null!;

    public T Resolve<T>()
        where T : notnull => host.Services.GetRequiredService<T>();

    public async ValueTask InitializeAsync()
    {
        var token = TestContext.Current.CancellationToken;
        var database = onServers
            ? await (await TestServers.Postgres(token)).NewDatabaseAsync(ct: token)
            : Path.Combine(folder.FullName, "scribe.db");
        var broker = onServers ? await (await TestServers.Rabbit(token)).NewVirtualHostAsync(token) : null;
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddCoordination(c =>
            (broker is null ? c.UseInMemory().UseSqlite(database) : c.UseRabbitMq(broker.AbsoluteUri).UsePostgres(database)).AddRuns()
        );
        builder.Services.AddRunClient().AddAgent<Scribe>(Scribe.Contract).AddAgent<Scribe.Sender>("conversation");
        builder.Services.AddSingleton<Teller.Bank>().AddAgent<Teller>(Teller.Contract).AddAgent<Teller>(Teller.Cashier).AddErasureClient();
        host = builder.Build();
        await Resolve<IServiceProvider>().MigrateFromTemplateAsync(token);
        await host.StartAsync(token);
    }

    public async ValueTask DisposeAsync()
    {
        await host.StopAsync(CancellationToken.None);
        host.Dispose();
        folder.Delete(recursive: true);
        GC.SuppressFinalize(this);
    }

    public sealed class Embedded() : ScribeApplication(onServers: false);

    public sealed class OnServers() : ScribeApplication(onServers: true);
}
