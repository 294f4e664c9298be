using System.Runtime.CompilerServices;
using Coordination.Client;
using Coordination.Hosting;
using Coordination.Persistence;
using Coordination.Sagas.Schema;
using Coordination.Workers;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;

namespace Microsoft.Extensions.Hosting;

/// <summary>Adds Coordination to an application.</summary>
public static class CoordinationHostBuilderExtensions
{
#pragma warning disable RS0026, RS0027 // The overloads differ in a required parameter.
    /// <inheritdoc cref="AddCoordination(IHostApplicationBuilder, Action{CoordinationOptions}?)"/>
    /// <param name="builder">The application's builder. Its configuration is read during this call and, under the defaults 0.7, whenever a source is added to it.</param>
    /// <param name="defaults">The release whose defaults the program wants, such as <c>0.7</c>. It overrides the setting <c>Coordination:Defaults</c>.</param>
    /// <param name="configure">Changes the options, each time the configuration has been applied to them.</param>
    /// <exception cref="ArgumentException">This release does not know those defaults.</exception>
    [OverloadResolutionPriority(-1)]
    public static IServiceCollection AddCoordination(
        this IHostApplicationBuilder builder,
        string defaults,
        Action<CoordinationOptions>? configure = null
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(defaults);
        RefuseSecondCall(builder.Services);
        builder.Services.UseDefaults(ReleaseDefaults.Named(defaults, nameof(defaults)));
        return builder.AddCoordination(configure);
    }

    /// <summary>
    /// Adds Coordination with the defaults that <c>Coordination:Defaults</c> names, or else with those of release 0.5. With nothing configured, everything runs in this process, on a SQLite file. With the connection strings
    /// <c>coordination-database</c> and <c>coordination-broker</c>, the program runs on PostgreSQL and RabbitMQ, in the role that <c>Coordination:Role</c> names.
    /// Add agents with <c>AddAgent</c>, before or after this call.
    /// </summary>
    /// <param name="builder">The application's builder. Its configuration is read during this call and, under the defaults 0.7, whenever a source is added to it.</param>
    /// <param name="configure">Changes the options, each time the configuration has been applied to them.</param>
    /// <returns>The builder's services.</returns>
    /// <exception cref="InvalidOperationException">The configuration is incomplete or contradictory, or Coordination has been added before.</exception>
    public static IServiceCollection AddCoordination(this IHostApplicationBuilder builder, Action<CoordinationOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var services = builder.Services;
        RefuseSecondCall(services);
        var settings = HostingSettings.Read(builder.Configuration, configure);
        var late = new LateSettings(builder, settings.Options, configure);
        var workers = WorkerSetup.Of(services);
        // The host reads its options while it is built. WebApplicationFactory can lose the error of a later start.
        services.AddOptions<HostOptions>().PostConfigure<ILogger<RoleStart>>((_, logger) => late.CheckOnce(logger));
        var own = new ReplaceableServices(services);
        Apply(settings);
        late.Follow(Apply);
        return services;

        void Apply(HostingSettings current)
        {
            workers.UseStrictReplay(current.Options.StrictReplay);
            // A host accepts plans for the agents that it omits, before their first worker has started.
            workers.OmitAgents(current.Options.ExecutesSteps ? null : current.Options.Runs.AgentTypes);
            own.Replace(() => Register(services, current));
        }
    }
#pragma warning restore RS0026, RS0027

    private static void Register(IServiceCollection services, HostingSettings settings)
    {
        var options = settings.Options;
        if (ProgramDefaults.Of(services).ReadsWorkerSettings)
        {
            settings.ConfigureWorkers(services);
        }

        // A call of AddStrictChecks outranks the option.
        services.TryAddSingleton(new StrictChecks(options.StrictChecks));
        services.AddHostedService(provider => ActivatorUtilities.CreateInstance<RoleStart>(provider, options, settings.IsTeam));
        if (options.Role == CoordinationRole.Client)
        {
            services.AddCoordinationClient(options.Database!, options.Isolate, store => store.PasswordFile = settings.DatabasePasswordFile);
            services.AddSingleton(new StoreOfBuilder());
            // The program may map health checks for its other roles.
            services.AddHealthChecks();
        }
        else
        {
            services.AddCoordination(engine => Configure(engine, settings));
            services.Configure<OutboxOptions>(settings.Outbox);
            services.AddRunClient();
            services.ShowOwnHealthChecks(options.HealthChecks);
        }

        // These are the tables for which the process waits. A team may not read the migration history of the others.
        _ = settings.IsTeam ? services.AddWorkersSchema() : services.AddFullSchema();
    }

    private static void Configure(CoordinationBuilder engine, HostingSettings settings)
    {
        var options = settings.Options;
        if (options is { Database: { } database, Broker: { } broker })
        {
            engine.UsePostgres(database, store => store.PasswordFile = settings.DatabasePasswordFile);
            engine.UseRabbitMq(
                broker,
                rabbit => (rabbit.PasswordFile, rabbit.CertificateFile) = (settings.BrokerPasswordFile, settings.BrokerCertificateFile)
            );
        }
        else
        {
            engine.UseInMemory().UseSqlite(Path.GetFullPath(options.File));
        }

        engine.Isolate(options.Isolate).Services.AddSingleton(new StoreOfBuilder());
        if (options.HostsRuns)
        {
            engine.Guard(guard => settings.Guard.Bind(guard)).HostRuns(options.Runs).HostBallots(options.Consensus);
        }

        options.Engine?.Invoke(engine);
    }

    private static void RefuseSecondCall(IServiceCollection services)
    {
        if (StoreOfBuilder.IsIn(services))
        {
            throw new InvalidOperationException("builder.AddCoordination() has already been called. Call it once, with all options.");
        }

        if (services.Any(service => service.ServiceType == typeof(StoreDatabase)))
        {
            throw new InvalidOperationException(StoreOfBuilder.Conflict);
        }
    }
}
