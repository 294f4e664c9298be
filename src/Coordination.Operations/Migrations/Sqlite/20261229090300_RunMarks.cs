using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Monitor.Migrations.Sqlite;

/// <summary>Adds marks to the run list, and an index of each plan's completed runs.</summary>
[DbContext(typeof(SqliteMonitorDbContext))]
[Migration("20261229090300_RunMarks")]
internal sealed class RunMarks : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            ALTER TABLE monitor_run ADD COLUMN marks TEXT;
            CREATE INDEX ix_monitor_run_completed ON monitor_run (tenant, name, accepted_at) WHERE status = 'completed';
            """
        );

    protected override void Down(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            DROP INDEX ix_monitor_run_completed;
            ALTER TABLE monitor_run DROP COLUMN marks;
            """
        );
}
