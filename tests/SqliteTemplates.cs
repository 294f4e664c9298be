using Coordination.Persistence;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Coordination.Tests;

/// <summary>Copies a migrated SQLite database into new ones, because creating the tables takes longer than most tests.</summary>
internal static class SqliteTemplates
{
    // The key lists the migrations, so a program gets only the tables of the modules that it registers.
    private static readonly Dictionary<string, SqliteConnection> Templates = [];

    /// <summary>Migrates the program's database. A SQLite file that does not exist yet starts as a copy, if an equal one was made before.</summary>
    public static async Task MigrateFromTemplateAsync(this IServiceProvider services, CancellationToken cancellationToken = default)
    {
        var migrator = services.GetRequiredService<SchemaMigrator>();
        var path = services.GetRequiredService<IOptions<SqliteStoreOptions>>().Value.Path;
        if (path is null || File.Exists(path))
        {
            await migrator.MigrateAsync(cancellationToken: cancellationToken);
            return;
        }

        var key = string.Join(' ', await migrator.PendingAsync(cancellationToken));
        await using var file = new SqliteConnection($"Data Source={path};Pooling=False");
        await file.OpenAsync(cancellationToken);
        lock (Templates)
            Templates.GetValueOrDefault(key)?.BackupDatabase(file);
        await migrator.MigrateAsync(cancellationToken: cancellationToken);
        lock (Templates)
        {
            if (!Templates.ContainsKey(key))
                Templates[key] = CopyInMemory(file);
        }
    }

    private static SqliteConnection CopyInMemory(SqliteConnection file)
    {
        var copy = new SqliteConnection("Data Source=:memory:");
        copy.Open();
        file.BackupDatabase(copy);
        return copy;
    }
}
