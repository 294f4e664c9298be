using System.Runtime.CompilerServices;
using Coordination.Persistence;
using Coordination.Testing;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Coordination.Host.Tests.SchemaFiles;

/// <summary><c>schema/</c> shows a migrated database, in one file per feature. <c>COORDINATION_ACCEPT=1</c> rewrites the files.</summary>
public sealed class The_schema_folder
{
    private const string Header =
        "-- Generated from a migrated database by the test The_schema_folder. Do not edit or run it: see CONTRIBUTING.md.";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("needs", "servers"), Trait("depends", "server-version")]
    public async Task Shows_what_the_migrations_create_in_PostgreSQL()
    {
        var database = await (await TestServers.Postgres(Ct)).NewDatabaseAsync(ct: Ct);
        var migrations = await MigrateAsync(new ServiceCollection().AddCoordinationClient(database));
        await using var connection = new NpgsqlConnection(database);
        await connection.OpenAsync(Ct);

        ShouldMatch("postgres", await PostgresCatalog.ReadAsync(connection, migrations));
    }

    [Fact]
    public async Task Shows_what_the_migrations_create_in_SQLite()
    {
        var folder = Directory.CreateTempSubdirectory("schema-");
        try
        {
            var file = Path.Combine(folder.FullName, "schema.db");
            await MigrateAsync(new ServiceCollection().AddCoordination(c => c.UseInMemory().UseSqlite(file)));
            await using var connection = new SqliteConnection($"Data Source={file};Pooling=False");
            await connection.OpenAsync(Ct);

            ShouldMatch("sqlite", await SqliteCatalog.ReadAsync(connection));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    /// <summary>Migrates all modules, and returns their SQL.</summary>
    private static async Task<string> MigrateAsync(IServiceCollection services)
    {
        await using var provider = services.AddLogging().AddCoordinationMonitor().BuildServiceProvider();
        await provider.GetRequiredService<SchemaMigrator>().MigrateAsync(cancellationToken: Ct);
        var database = provider.GetRequiredService<StoreDatabase>();
        return string.Join('\n', provider.GetServices<SchemaModule>().Select(module => CreationScript.Of(module, database)));
    }

    private static void ShouldMatch(string store, List<Definition> definitions, [CallerFilePath] string here = "")
    {
        var folder = Path.GetFullPath($"../../../../schema/{store}", here);
        var files = definitions.ToLookup(one => Path.Combine(folder, $"{Features.Of(one.Name)}.sql"), one => one.Text);
        foreach (var file in files)
            SnapshotFile.ShouldMatch(string.Join("\n\n", file.Prepend(Header)), file.Key);
        Directory
            .GetFiles(folder, "*.sql")
            .Where(file => !files.Contains(file))
            .ShouldBeEmpty("No object belongs to these files. Delete them.");
    }
}
