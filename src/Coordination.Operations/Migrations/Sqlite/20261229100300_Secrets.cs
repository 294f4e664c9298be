using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Monitor.Migrations.Sqlite;

/// <summary>Adds random keys that all hosts of an installation share and that no team can read.</summary>
[DbContext(typeof(SqliteMonitorDbContext))]
[Migration("20261229100300_Secrets")]
internal sealed class Secrets : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            CREATE TABLE monitor_secret (name TEXT NOT NULL PRIMARY KEY, value TEXT NOT NULL);
            INSERT INTO monitor_secret (name, value) VALUES ('mcp-run-id', hex(randomblob(32)));
            """
        );

    protected override void Down(MigrationBuilder migrationBuilder) => migrationBuilder.Sql("DROP TABLE monitor_secret;");
}
