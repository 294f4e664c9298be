using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Persistence;

/// <summary>Registers the store. A process has exactly one.</summary>
public static class StoreRegistration
{
    /// <summary>Adds the PostgreSQL store, which any number of processes can share.</summary>
    public static IServiceCollection AddPostgresStore(this IServiceCollection services, Action<PostgresStoreOptions> configure) =>
        services.AddPostgres(configure).AddRetention();

    /// <summary>Adds the SQLite store: one file for one process, with nothing to install.</summary>
    public static IServiceCollection AddSqliteStore(this IServiceCollection services, Action<SqliteStoreOptions> configure) =>
        services.AddSqlite(configure).AddRetention();
}
