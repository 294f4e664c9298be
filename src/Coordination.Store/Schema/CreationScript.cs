using System.Text;
using Microsoft.EntityFrameworkCore.Infrastructure;

namespace Coordination.Store;

/// <summary>
/// Joins a module's migration files into the script that EF Core would generate for an empty database. Starting EF Core only to create a module's
/// tables would delay every first start. A test compares the two scripts.
/// </summary>
internal static class CreationScript
{
    /// <summary>Returns the script, or null if the module's migrations are an application's own classes.</summary>
    public static string? Of(SchemaModule module, StoreDatabase database)
    {
        var name = SchemaModule.HistoryTable(module.Name);
        var history = database.IsPostgres ? $"{ModuleDbContext.SchemaName}.{name}" : $"\"{name}\"";
        var script = new StringBuilder(database.IsPostgres ? PostgresHistory(name) : SqliteHistory(name));
        var migrations = module.MigrationsFor(database);
        foreach (var id in migrations)
        {
            if (MigrationFiles.Read(module.ContextOf(database), id) is not { } parts)
            {
                return null;
            }

            foreach (var part in parts)
            {
                script.Append("\n\n").Append(part.Statements);
            }

            var entry = $"""
                INSERT INTO {history} ("MigrationId", "ProductVersion")
                VALUES ('{id}', '{ProductInfo.GetVersion()}');
                """;
            script.Append("\n\n").Append(entry);
        }

        return migrations.Count == 0 ? null : script.ToString();
    }

    private static string PostgresHistory(string table) =>
        $"""
            DO $EF$
            BEGIN
                IF NOT EXISTS(SELECT 1 FROM pg_namespace WHERE nspname = '{ModuleDbContext.SchemaName}') THEN
                    CREATE SCHEMA {ModuleDbContext.SchemaName};
                END IF;
            END $EF$;
            CREATE TABLE IF NOT EXISTS {ModuleDbContext.SchemaName}.{table} (
                "MigrationId" character varying(150) NOT NULL,
                "ProductVersion" character varying(32) NOT NULL,
                CONSTRAINT "PK_{table}" PRIMARY KEY ("MigrationId")
            );
            """;

    private static string SqliteHistory(string table) =>
        $"""
            CREATE TABLE IF NOT EXISTS "{table}" (
                "MigrationId" TEXT NOT NULL CONSTRAINT "PK_{table}" PRIMARY KEY,
                "ProductVersion" TEXT NOT NULL
            );
            """;
}
