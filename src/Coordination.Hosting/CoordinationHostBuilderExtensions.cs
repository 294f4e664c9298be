using Coordination.Hosting;
using Coordination.Persistence;
using Coordination.Sagas.Schema;
using Coordination.Workers;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Microsoft.Extensions.Hosting;

/// <summary>Adds Coordination to an application.</summary>
public static class CoordinationHostBuilderExtensions
{
    /// <summary>
    /// Adds Coordination with every safe option on. With nothing configured, everything runs in this process, on a SQLite file. With the connection strings
    /// <c>coordination-database</c> and <c>coordination-broker</c>, the program runs on PostgreSQL and RabbitMQ, in the role that <c>Coordination:Role</c> names.
    /// Add agents with <c>AddAgent</c>, before or after this call.
    /// </summary>
    /// <param name="builder">The application's builder. Its configuration is read during this call.</param>
    /// <param name="configure">Changes the options, after the configuration has been applied to them.</param>
    /// <returns>The builder's services.</returns>
    /// <exception cref="InvalidOperationException">The configuration is incomplete or contradictory, or Coordination has been added before.</exception>
    public static IServiceCollection AddCoordination(this IHostApplicationBuilder builder, Action<CoordinationOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var services = builder.Services;
        RefuseSecondCall(services);
        var settings = HostingSettings.Read(builder.Configuration, configure);
        var options = settings.Options;

        var workers = WorkerSetup.Of(services);
        workers.UseStrictReplay(options.StrictReplay);
        if (!options.ExecutesSteps)
        {
            // A host then accepts plans for the program's agents before their first worker has started.
            workers.OmitAgents(options.Runs.AgentTypes);
        }

        if (options.Isolate)
        {
            services.Isolate();
        }

        if (options.StrictChecks)
        {
            services.AddStrictChecks();
        }

        services.AddHostedService(provider => ActivatorUtilities.CreateInstance<RoleStart>(provider, options, settings.IsTeam));
        if (options.Role == CoordinationRole.Client)
        {
            services.AddCoordinationClient(options.Database!, store => store.PasswordFile = settings.DatabasePasswordFile);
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
        return settings.IsTeam ? services.AddWorkersSchema() : services.AddFullSchema();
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

        engine.Services.AddSingleton(new StoreOfBuilder());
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
