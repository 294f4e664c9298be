using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Npgsql;

namespace Coordination.Store;

internal static partial class PostgresRegistration
{
    /// <summary>Registers the PostgreSQL store for a program that only reads and writes it.</summary>
    public static IServiceCollection AddPostgres(this IServiceCollection services, Action<PostgresStoreOptions> configure)
    {
        services.AddStore();
        services.AddOptions<PostgresStoreOptions>().Configure(configure).ValidateOnStart();
        services.AddSingleton<IValidateOptions<PostgresStoreOptions>, PostgresStoreOptionsValidation>();
        if (!Isolation.IsIn(services))
        {
            services.TryAdd(new OfferedDataSource(provider => Offer(services, provider)));
        }

        services.AddSingleton(provider => DataSourceOf(services, provider));
        services.AddSingleton<StoreDatabase>(provider => new PostgresDatabase(
            provider.GetRequiredService<StoreDataSource>(),
            provider.GetRequiredService<TimeProvider>()
        ));
        services.AddSingleton<IUnitOfWorkFactory>(provider => new PostgresStore(
            new PostgresConnections(provider.GetRequiredService<StoreDataSource>()),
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

    /// <summary>Marks the container, and withdraws the data source that the store may have offered already.</summary>
    public static void Isolate(this IServiceCollection services)
    {
        services.TryAddSingleton(new Isolation());
        services.Remove(services.OfType<OfferedDataSource>().FirstOrDefault()!);
    }

    /// <summary>Applications resolve this one for their own statements, which must go on enlisting in their scopes. The store has another.</summary>
    private static NpgsqlDataSource Offer(IServiceCollection services, IServiceProvider provider)
    {
        // AddNpgsqlDataSource drops its data source if there is one, and leaves only these registrations. They do not tell which database it named.
        if (services.Any(service => service.ServiceType == typeof(NpgsqlConnection) && !service.IsKeyedService && IsOfNpgsql(service)))
        {
            DataSourceHidden(provider.GetRequiredService<ILogger<StoreDataSource>>());
        }

        return PostgresStore.CreateDataSource(OptionsOf(provider), forApplication: true);

        static bool IsOfNpgsql(ServiceDescriptor service) =>
            service.ImplementationFactory?.Method.Module.Name.StartsWith("Npgsql", StringComparison.Ordinal) is true;
    }

    private static StoreDataSource DataSourceOf(IServiceCollection services, IServiceProvider provider)
    {
        var own = PostgresStore.CreateDataSource(OptionsOf(provider));
        var later = services.SkipWhile(service => service.ServiceType != typeof(StoreDataSource));
        return !Isolation.IsIn(provider) && later.Any(service => service.ServiceType == typeof(NpgsqlDataSource) && !service.IsKeyedService)
            ? new StoreDataSource(
                own,
                provider.GetRequiredService<NpgsqlDataSource>(),
                provider.GetRequiredService<ILogger<StoreDataSource>>()
            )
            : new StoreDataSource(own);
    }

    [LoggerMessage(
        7811,
        LogLevel.Warning,
        "AddNpgsqlDataSource had no effect, because Coordination had registered its own NpgsqlDataSource before: the application now opens Coordination's database. "
            + "Call AddNpgsqlDataSource first, or call Isolate() in AddCoordination (isolate: true in AddCoordinationClient)"
    )]
    private static partial void DataSourceHidden(ILogger logger);

    private sealed class OfferedDataSource(Func<IServiceProvider, object> create)
        : ServiceDescriptor(typeof(NpgsqlDataSource), create, ServiceLifetime.Singleton);
}
