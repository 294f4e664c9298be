using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;

namespace Coordination.Store;

/// <summary>What the stores of both databases have in common.</summary>
internal static class StoreServices
{
    public static IServiceCollection AddStore(this IServiceCollection services)
    {
        if (services.Any(service => service.ServiceType == typeof(StoreDatabase)))
        {
            throw new InvalidOperationException(
                StoreOfBuilder.IsIn(services)
                    ? StoreOfBuilder.Conflict
                    : "A store is already registered. Call either AddPostgresStore or AddSqliteStore, and only once."
            );
        }

        foreach (var placeholder in services.OfType<MissingStore>().ToList())
        {
            services.Remove(placeholder);
        }

        services.TryAddSingleton(TimeProvider.System);
        services.TryAddSingleton<IOutboxRelay, NullRelay>();
        services.AddSingleton<IOutboxStore, OutboxStore>();
        services.AddSingleton<ITimers, Timers>();
        services.AddSingleton<IDeadLetters, DeadLetters>();
        services.AddSingleton<TeamStore>();
        services.AddSingleton<KnownTeams>();
        services.AddSingleton(provider => new CommitAnnouncer(
            provider.GetRequiredService<IOutboxRelay>,
            provider.GetRequiredService<ILogger<CommitAnnouncer>>()
        ));
        services.AddSingleton(provider => new SchemaMigrator(
            provider.GetRequiredService<StoreDatabase>(),
            provider.GetServices<SchemaModule>(),
            provider.GetService<ISchemaFollowUp>()
        ));
        return services.AddSchemaModule<PostgresMessagingDbContext, SqliteMessagingDbContext>(SchemaModule.Messaging);
    }

    /// <summary>Registers the retention sweep with this process's options. It is for hosts and workers, not for clients that only submit.</summary>
    public static IServiceCollection AddRetention(this IServiceCollection services)
    {
        services.AddSingleton<RetentionSweep>();
        return services.AddHostedService(provider => provider.GetRequiredService<RetentionSweep>());
    }

    /// <summary>Until a store is added, registers what agents and clients need of it as placeholders that name the missing call.</summary>
    public static void RequireStore(this IServiceCollection services)
    {
        if (services.All(service => service.ServiceType != typeof(StoreDatabase)))
        {
            services.TryAdd(new MissingStore(typeof(IUnitOfWorkFactory)));
            services.TryAdd(new MissingStore(typeof(EnvelopeFactory)));
            services.TryAdd(new MissingStore(typeof(Contracts.Sender)));
        }
    }

    private sealed class MissingStore(Type service)
        : ServiceDescriptor(
            service,
            _ =>
                throw new InvalidOperationException(
                    "Coordination has no store. Call services.AddCoordination(...), or services.AddCoordinationClient(...) in a program that only submits runs."
                ),
            ServiceLifetime.Singleton
        );
}
