using System.Data.Common;
using Coordination.Persistence;
using Coordination.Testing;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Host.Tests.SchemaFiles;

/// <summary>
/// No migration is generated from the entities, so this compares them with a migrated database. A table may have columns that its entity lacks,
/// if an insert can omit them.
/// </summary>
public sealed class The_entities
{
    // Both queries return each column's name and description, and whether an insert must give it a value.
    private const string PostgresColumns = """
        SELECT relname || '.' || attname, format_type(atttypid, NULL) || CASE WHEN attnotnull THEN ' required' ELSE '' END
                || CASE WHEN EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisprimary AND attnum = ANY (indkey)) THEN ' key' ELSE '' END,
            attnotnull AND NOT atthasdef AND attidentity = ''
        FROM pg_class c JOIN pg_attribute ON attrelid = c.oid AND attnum > 0 AND NOT attisdropped
        WHERE relnamespace = 'coordination'::regnamespace AND relkind IN ('r', 'p')
        """;

    // The generated columns hold text, but have no declared type.
    private const string SqliteColumns = """
        SELECT t.name || '.' || c.name, CASE WHEN c.hidden THEN 'TEXT' ELSE c.type END
                || CASE WHEN c."notnull" THEN ' required' ELSE '' END || CASE WHEN c.pk THEN ' key' ELSE '' END,
            c."notnull" AND c.dflt_value IS NULL
        FROM sqlite_schema t, pragma_table_xinfo(t.name) c WHERE t.type = 'table'
        """;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("needs", "servers")]
    public async Task Match_the_tables_in_PostgreSQL()
    {
        var database = await (await TestServers.Postgres(Ct)).NewDatabaseAsync(ct: Ct);

        await ShouldMatchAsync(c => c.UseRabbitMq("amqp://localhost").UsePostgres(database), PostgresColumns);
    }

    [Fact]
    public async Task Match_the_tables_in_SQLite()
    {
        var folder = Directory.CreateTempSubdirectory("entities-");
        try
        {
            await ShouldMatchAsync(c => c.UseInMemory().UseSqlite(Path.Combine(folder.FullName, "entities.db")), SqliteColumns);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static async Task ShouldMatchAsync(Func<CoordinationBuilder, CoordinationBuilder> store, string query)
    {
        await using var provider = new ServiceCollection().AddLogging().AddCoordination(c => store(c).AddRuns()).BuildServiceProvider();
        await provider.GetRequiredService<SchemaMigrator>().MigrateAsync(cancellationToken: Ct);
        foreach (var module in provider.GetServices<SchemaModule>())
        {
            await using var context = module.CreateContext(provider.GetRequiredService<StoreDatabase>());
            var tables = context.Model.GetRelationalModel().Tables.ToList();
            var mapped = tables.SelectMany(table => table.Columns).Select(Describe).ToList();
            var stored = await ReadAsync(context.Database.GetDbConnection(), query);

            mapped.ShouldNotBeEmpty(module.Name);
            mapped.Except(stored.Select(column => column.Description)).ShouldBeEmpty("The database lacks these columns, or they differ.");
            stored
                .Where(column => column.NeedsValue && tables.Exists(table => table.Name == column.Table))
                .Select(column => column.Description)
                .Except(mapped)
                .ShouldBeEmpty("An entity lacks these columns, so it cannot be inserted.");
        }
    }

    private static string Describe(IColumn column) =>
        $"{column.Table.Name}.{column.Name} {column.StoreType}"
        + (column.IsNullable ? "" : " required")
        + (column.Table.PrimaryKey!.Columns.Contains(column) ? " key" : "");

    private static async Task<List<(string Table, string Description, bool NeedsValue)>> ReadAsync(DbConnection connection, string query)
    {
        await connection.OpenAsync(Ct);
        await using var command = connection.CreateCommand();
        command.CommandText = query;
        await using var rows = await command.ExecuteReaderAsync(Ct);
        List<(string, string, bool)> columns = [];
        while (await rows.ReadAsync(Ct))
        {
            // The entities declare no lengths.
            var type = rows.GetString(1).Replace("character varying", "text", StringComparison.Ordinal);
            columns.Add((rows.GetString(0).Split('.')[0], $"{rows.GetString(0)} {type}", rows.GetBoolean(2)));
        }

        return columns;
    }
}
