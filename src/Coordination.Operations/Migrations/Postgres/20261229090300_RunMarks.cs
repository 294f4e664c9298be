using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Monitor.Migrations.Postgres;

/// <summary>Adds marks to the run list, and an index of each plan's completed runs.</summary>
[DbContext(typeof(PostgresMonitorDbContext))]
[Migration("20261229090300_RunMarks")]
internal sealed class RunMarks : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            SELECT set_config('lock_timeout', '5s', TRUE);

            ALTER TABLE coordination.monitor_run ADD COLUMN marks text;
            CREATE INDEX ix_monitor_run_completed ON coordination.monitor_run (tenant, name, accepted_at) WHERE status = 'completed';
            """
        );

    protected override void Down(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            DROP INDEX coordination.ix_monitor_run_completed;
            ALTER TABLE coordination.monitor_run DROP COLUMN marks;
            """
        );
}
