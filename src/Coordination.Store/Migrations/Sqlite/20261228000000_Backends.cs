using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Persistence.Migrations.Sqlite;

/// <summary>The operators' settings of backends, and the workers' state of them.</summary>
[DbContext(typeof(SqliteMessagingDbContext))]
[Migration("20261228000000_Backends")]
internal sealed class Backends : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            CREATE TABLE backend (name TEXT PRIMARY KEY, settings TEXT NOT NULL, changed_at INTEGER NOT NULL, changed_by TEXT NOT NULL);

            CREATE TABLE backend_state (
                name TEXT NOT NULL, team TEXT NOT NULL, version INTEGER NOT NULL, state TEXT NOT NULL, wanted INTEGER NOT NULL, held INTEGER NOT NULL,
                changed_at INTEGER NOT NULL, PRIMARY KEY (name, team));
            """
        );

    protected override void Down(MigrationBuilder migrationBuilder) => migrationBuilder.Sql("DROP TABLE backend_state; DROP TABLE backend;");
}
