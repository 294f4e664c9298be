using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Coordination.Store.Sqlite;

internal static class SqliteRegistration
{
    /// <summary>The store in a SQLite file.</summary>
    public static IServiceCollection AddSqlite(this IServiceCollection services, Action<SqliteStoreOptions> configure)
    {
        services.AddStore();
        services.AddOptions<SqliteStoreOptions>().Configure(configure).ValidateOnStart();
        services.AddSingleton<IValidateOptions<SqliteStoreOptions>, SqliteStoreOptionsValidation>();
        services.AddSingleton(provider => new SqliteWriter(
            provider.GetRequiredService<IOptions<SqliteStoreOptions>>().Value,
            provider.GetRequiredService<TimeProvider>()
        ));
        services.AddSingleton(provider => new SqliteReaders(provider.GetRequiredService<IOptions<SqliteStoreOptions>>().Value));
        services.AddSingleton<StoreDatabase>(provider => new SqliteDatabase(
            provider.GetRequiredService<IOptions<SqliteStoreOptions>>().Value,
            provider.GetRequiredService<TimeProvider>()
        ));
        services.AddSingleton<IUnitOfWorkFactory>(provider => new SqliteStore(
            provider.GetRequiredService<IOptions<SqliteStoreOptions>>().Value,
            provider.GetRequiredService<SqliteWriter>(),
            provider.GetRequiredService<SqliteReaders>(),
            provider.GetRequiredService<CommitAnnouncer>(),
            provider.GetRequiredService<TimeProvider>()
        ));
        services.AddSingleton(provider => provider.GetRequiredService<IOptions<SqliteStoreOptions>>().Value.Retention);
        return services;
    }
}
