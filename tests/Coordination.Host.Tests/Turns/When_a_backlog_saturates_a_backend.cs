using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Generic = Microsoft.Extensions.Hosting.Host;

namespace Coordination.Host.Tests.Turns;

[Trait("tier", "wide"), Trait("req", "BKP-09"), Trait("req", "UPS-12")]
public sealed class When_a_backlog_saturates_a_backend : IAsyncDisposable
{
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-turns-");
    private readonly List<SaturatedBackend> cases = [.. SaturatedBackend.WithinOneTenant()];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact, Trait("tier", "ci")]
    public Task The_call_of_another_customer_is_among_the_next_60_on_SQLite() =>
        ProveAsync(backbone => backbone.UseInMemory().UseSqlite(Path.Combine(folder.FullName, "turns.db")));

    [Fact, Trait("needs", "servers")]
    public async Task So_it_is_on_servers()
    {
        var broker = await (await TestServers.Rabbit(Cancel)).NewVirtualHostAsync(Cancel);
        var database = await (await TestServers.Postgres(Cancel)).NewInstallationAsync(Cancel);
        await ProveAsync(backbone => backbone.UseRabbitMq(broker.ToString()).UsePostgres(database));
    }

    [Fact, Trait("needs", "servers")]
    public async Task So_it_is_under_the_login_of_a_team()
    {
        await using var installation = new TeamInstallation();
        await installation.InstallAsync();
        string[] types = [.. cases.SelectMany(one => one.AgentTypes)];
        await installation.AddAsync("shop", "--agents", string.Join(',', types), "--locks", "order/");
        await installation.StartHostAsync(_ => { });
        var program = await installation.StartAsync("shop", services => cases.ForEach(one => one.AddTo(services)));
        var runs = program.Services.GetRequiredService<RunClient>();
        await Eventually.Until(
            async () => (await runs.GetAgentTypesAsync(Cancel)).Count >= types.Length,
            TeamInstallation.MaxWait,
            "all agent types to be announced",
            Cancel
        );

        await SaturatedBackend.ShouldServeQuietCustomersAsync([.. cases], runs);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var one in cases)
            await one.DisposeAsync();
        folder.Delete(recursive: true);
    }

    private async Task ProveAsync(Action<CoordinationBuilder> store)
    {
        cases.Add(SaturatedBackend.BetweenTenants());
        var builder = Generic.CreateEmptyApplicationBuilder(null);
        builder.Services.AddCoordination(backbone => store(backbone.AddRuns()));
        cases.ForEach(one => one.AddTo(builder.Services));
        using var host = builder.Build();
        await host.Services.GetRequiredService<SchemaMigrator>().MigrateAsync(cancellationToken: Cancel);
        await host.StartAsync(Cancel);
        try
        {
            await SaturatedBackend.ShouldServeQuietCustomersAsync([.. cases], host.Services.GetRequiredService<RunClient>());
        }
        finally
        {
            await host.StopAsync(CancellationToken.None);
        }
    }
}
