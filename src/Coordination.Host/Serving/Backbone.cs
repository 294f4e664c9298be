using System.Reflection;
using Coordination.Contracts;
using Coordination.Host.Settings;
using Coordination.Persistence;
using Coordination.Sagas.Claims;
using Coordination.Sagas.Consensus;

namespace Coordination.Host.Serving;

/// <summary>The parts of the backbone a command uses.</summary>
internal static class Backbone
{
    // Only `host` opens a connection to the broker. `migrate` builds the same parts for their tables and never starts the bus.
    private const string NoBroker = "amqp://nobody@localhost/";

    /// <summary>Everything the host runs: bus, outbox relay, timers, runs, registry.</summary>
    public static void AddHosted(this IServiceCollection services, HostSettings settings)
    {
        services.UseDefaults(settings.Defaults ?? ReleaseDefaults.Original);
        services.AddCoordination(coordination =>
            coordination
                .UseServers(settings)
                .Guard(guard => settings.Configuration.GetSection(SettingNames.Guard).Bind(guard))
                .AddRuns(runs => settings.Configuration.GetSection(SettingNames.Runs).Bind(runs))
                .AddConsensus(settings.ReadPolicies)
        );
        // A migration also renews the rights of teams.
        services.AddMonitorSchema();
        services.Configure<OutboxOptions>(settings.Configuration.GetSection(SettingNames.Outbox));
    }

    public static void ReadPolicies(this HostSettings settings, ConsensusOptions consensus)
    {
        if (settings.Configuration[SettingNames.ConsensusFile] is { Length: > 0 } file)
            ConsensusFile.Read(file, consensus);
    }

    public static CoordinationBuilder UseServers(this CoordinationBuilder coordination, HostSettings settings) =>
        coordination
            // The tool shares its container with no application.
            .Isolate(enabled: false)
            .UseRabbitMq(
                settings.BrokerUri ?? NoBroker,
                rabbit =>
                {
                    rabbit.PasswordFile = settings.BrokerPasswordFile;
                    // `migrate` has no broker.
                    rabbit.CertificateFile = settings.BrokerUri is null ? null : settings.BrokerCertificateFile;
                }
            )
            .UsePostgres(settings.Database!.ConnectionString, store => store.PasswordFile = settings.DatabasePasswordFile);

    /// <summary>What commands use to look and steer: the database alone. What they store is delivered by a running host.</summary>
    public static void AddAdministration(this IServiceCollection services, HostSettings settings)
    {
        services.AddLogging();
        services.AddStoreWithoutRelay(settings);
        services.AddSingleton(
            new Sender
            {
                Type = "coordination-cli",
                Instance = $"{Environment.MachineName}-{Environment.ProcessId}".ToLowerInvariant(),
                Build = ThisBuild.Version,
            }
        );
        services.AddSingleton<EnvelopeFactory>();
        services.AddRunClient();
        services.AddOperations();
        // The list of limits shows the HTTP API's defaults under the command's settings.
        services.AddSingleton(all =>
            ActivatorUtilities.CreateInstance<AdmissionService>(all, settings.Defaults ?? ReleaseDefaults.Original)
        );
        services.AddErasure();
        services.AddSingleton<RunTreeReads>();
        services.AddSingleton<AgentTypeReads>();
        services.AddSingleton<RunPageReads>();
        services.AddSingleton<TranscriptReads>();
        services.AddSingleton(all => new TeamService(all.GetRequiredService<StoreDataSource>().Pool, all.GetRequiredService<TeamStore>()));
        services.AddSingleton<PausedWork>();
        services.AddSingleton<StopReach>();
        services.AddSingleton<RunExporter>();
        services.AddSingleton<RestoredRuns>().AddSingleton<RestoreService>();
    }

    /// <summary>This process has no relay, so its messages have no grace period: the sweep of a host sends them at once.</summary>
    private static void AddStoreWithoutRelay(this IServiceCollection services, HostSettings settings)
    {
        if (settings.DatabaseFile is { } file)
        {
            services.AddSqliteStore(store => (store.Path, store.MustExist, store.Grace) = (file, true, TimeSpan.Zero));
            // FileProbe compares the file with these modules.
            services.AddMonitorSchema();
            return;
        }
        services.AddPostgresStore(store =>
        {
            store.ConnectionString = settings.Database!.ConnectionString;
            store.PasswordFile = settings.DatabasePasswordFile;
            store.Grace = TimeSpan.Zero;
        });
    }
}

/// <summary>The version this program was built as.</summary>
internal static class ThisBuild
{
    public static string Version { get; } =
        typeof(ThisBuild).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "unknown";
}
