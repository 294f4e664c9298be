using System.Data.Common;
using Coordination.Persistence;
using Coordination.Testing;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>EF Core upgrades a database and a script creates a new one, which <c>The_schema_folder</c> compares with <c>schema/</c>.</summary>
[Trait("kind", "compatibility"), Trait("tier", "wide")]
public sealed class The_schema_of_an_upgraded_database
{
    // Only EF Core creates its lock table.
    private const string SqliteObjects =
        "SELECT name || ': ' || COALESCE(sql, '') FROM sqlite_schema WHERE tbl_name <> '__EFMigrationsLock' AND name NOT GLOB 'sqlite_stat*'";

    // The server can print an expression differently after a dump and restore, so a view is compared by its columns, and a constraint or index by its name.
    private const string PostgresObjects = """
        SELECT concat_ws(' ', c.relname, c.relkind, c.reloptions, a.attname, format_type(a.atttypid, a.atttypmod), a.attnotnull, a.atthasdef)
        FROM pg_class c LEFT JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped
        WHERE c.relnamespace = 'coordination'::regnamespace
        UNION ALL SELECT pg_get_functiondef(oid) FROM pg_proc WHERE pronamespace = 'coordination'::regnamespace
        UNION ALL SELECT tgrelid::regclass || ' ' || tgname FROM pg_trigger WHERE NOT tgisinternal
        UNION ALL SELECT conrelid::regclass || ' ' || conname FROM pg_constraint WHERE connamespace = 'coordination'::regnamespace AND contype <> 'n'
        """;

    public static TheoryData<string> Releases => StoredRelease.Where(_ => true);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task Is_that_of_a_new_one_on_SQLite(string release)
    {
        var folder = Directory.CreateTempSubdirectory("new-schema-");
        try
        {
            var file = Path.Combine(folder.FullName, "new.db");
            await MigrateAsync(coordination => coordination.UseInMemory().UseSqlite(file));
            await using var created = new SqliteConnection($"Data Source={file};Pooling=false");
            await using var upgraded = new StoredSqlite(StoredRelease.Named(release));

            await ShouldEqualAsync(upgraded, created, SqliteObjects);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Theory]
    [MemberData(nameof(Releases))]
    [Trait("needs", "servers")]
    public async Task Is_that_of_a_new_one_on_PostgreSQL(string release)
    {
        var address = await (await TestServers.Postgres(Cancel)).NewDatabaseAsync(ct: Cancel);
        await MigrateAsync(coordination => coordination.UseRabbitMq("amqp://localhost").UsePostgres(address));
        await using var created = new NpgsqlConnection(address + ";Pooling=false");
        await using var upgraded = await StoredPostgres.CopyAsync(StoredRelease.Named(release), Cancel);

        await ShouldEqualAsync(upgraded, created, PostgresObjects);
    }

    private static async Task ShouldEqualAsync(StoredDatabase upgraded, DbConnection created, string query)
    {
        await MigrateAsync(upgraded.Use);
        await created.OpenAsync(Cancel);
        await using var connection = await upgraded.OpenAsync();
        var differences = (await created.QueryAsync(query, row => row.GetString(0))).ToHashSet();
        differences.Count.ShouldBeGreaterThan(100);

        differences.SymmetricExceptWith(await connection.QueryAsync(query, row => row.GetString(0)));

        differences.ShouldBeEmpty();
    }

    private static async Task MigrateAsync(Func<CoordinationBuilder, CoordinationBuilder> store)
    {
        await using var services = new ServiceCollection().AddLogging().AddCoordination(c => store(c).AddRuns()).BuildServiceProvider();
        await services.GetRequiredService<SchemaMigrator>().MigrateAsync(cancellationToken: Cancel);
    }
}
