using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Monitor.Migrations.Postgres;

/// <summary>Adds random keys that all hosts of an installation share and that no team can read.</summary>
[DbContext(typeof(PostgresMonitorDbContext))]
[Migration("20261229100300_Secrets")]
internal sealed class Secrets : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            CREATE TABLE coordination.monitor_secret (name text NOT NULL PRIMARY KEY, value text NOT NULL);
            INSERT INTO coordination.monitor_secret (name, value) VALUES ('mcp-run-id', gen_random_uuid()::text || gen_random_uuid()::text);
            """
        );

    protected override void Down(MigrationBuilder migrationBuilder) => migrationBuilder.Sql("DROP TABLE coordination.monitor_secret;");
}
