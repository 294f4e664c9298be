using Coordination.Gateway;
using Coordination.Host.Logging;
using Coordination.Host.Settings;
using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Host.Serving;

/// <summary>The worker on servers that <c>gateway</c> builds around a program.</summary>
internal sealed class WorkerApplication(Service service) : IProgramApplication
{
    private readonly HostSettings settings = service.Settings;
    private bool hasServers;

    public async Task AwaitServersAsync(CancellationToken cancellationToken)
    {
        await service.AwaitDatabaseAsync(cancellationToken);
        await service.AwaitBrokerAsync(cancellationToken);
        hasServers = true;
    }

    public IHost Build(ProgramConnection program)
    {
        if (!string.IsNullOrWhiteSpace(settings.Gateway.Urls))
        {
            var web = service.CreateWebBuilder(Environments.Production);
            AddWorker(web.Services, program);
            return service.Build(web);
        }
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(new() { ApplicationName = "coordination" });
        service.Configure(builder);
        AddWorker(builder.Services, program);
        return builder.Build();
    }

    public async Task StartAsync(IHost host, ProgramConnection program, CancellationToken cancellationToken)
    {
        await host.ValidateOptionsAsync(cancellationToken);
        if (!hasServers)
            await AwaitServersAsync(cancellationToken);
        var defaults = ProgramDefaults.Of(host.Services);
        await service.AwaitMigrationsAsync(host.Services, defaults.GatewayWaitsForMigrations, cancellationToken);
        await host.StartAsync(CancellationToken.None);
        var contracts = host.Services.GetServices<AgentRegistration>().Select(agent => agent.Contract);
        service.Log.Write($"Gateway started on {settings.Broker} and {settings.DatabaseName}. It serves {string.Join(", ", contracts)}.");
        service.Log.Write($"Defaults: those of release {defaults.Release} ({SettingNames.Defaults}).");
    }

    private void AddWorker(IServiceCollection services, ProgramConnection program)
    {
        services.UseDefaultsOf(program, settings.Defaults);
        services.AddCoordination(coordination => coordination.UseServers(settings));
        services.Configure<OutboxOptions>(settings.Configuration.GetSection(SettingNames.Outbox));
        services.Configure<WorkerOptions>(settings.Configuration.GetSection(SettingNames.Worker));
        services.AddTelemetry(settings.Configuration, "coordination-gateway");
        ProgramSupervisor.AddTo(services, program, settings.Gateway);
    }
}
