using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Npgsql;

namespace Coordination.Store;

internal static class PostgresRegistration
{
    /// <summary>Registers the PostgreSQL store for a program that only reads and writes it.</summary>
    public static IServiceCollection AddPostgres(this IServiceCollection services, Action<PostgresStoreOptions> configure)
    {
        services.AddStore();
        services.AddOptions<PostgresStoreOptions>().Configure(configure).ValidateOnStart();
        services.AddSingleton<IValidateOptions<PostgresStoreOptions>, PostgresStoreOptionsValidation>();
        // Applications resolve this one for their own statements, which must go on enlisting in their scopes. The store has another.
        var offered = ServiceDescriptor.Singleton(provider => PostgresStore.CreateDataSource(OptionsOf(provider), forApplication: true));
        services.Add(offered);
        services.AddSingleton(provider =>
            services.LastOrDefault(service => service.ServiceType == typeof(NpgsqlDataSource) && !service.IsKeyedService) == offered
                ? new StoreDataSource(PostgresStore.CreateDataSource(OptionsOf(provider)), isOwn: true)
                : new StoreDataSource(provider.GetRequiredService<NpgsqlDataSource>(), isOwn: false)
        );
        services.AddSingleton<StoreDatabase>(provider => new PostgresDatabase(
            provider.GetRequiredService<StoreDataSource>().Pool,
            provider.GetRequiredService<TimeProvider>()
        ));
        services.AddSingleton<IUnitOfWorkFactory>(provider => new PostgresStore(
            new PostgresConnections(provider.GetRequiredService<StoreDataSource>().Pool),
            OptionsOf(provider),
            provider.GetRequiredService<CommitAnnouncer>(),
            provider.GetService<IEarlyHandOver>,
            provider.GetRequiredService<TimeProvider>()
        ));
        services.AddSingleton(provider => OptionsOf(provider).Retention);
        return services;
    }

    private static PostgresStoreOptions OptionsOf(IServiceProvider provider) =>
        provider.GetRequiredService<IOptions<PostgresStoreOptions>>().Value;
}
