using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Monitor.Migrations.Sqlite;

/// <summary>Adds a run's settled cost to the run list. The defaults let a monitor of an earlier release keep writing the list.</summary>
[DbContext(typeof(SqliteMonitorDbContext))]
[Migration("20261227150300_RunTotals")]
internal sealed class RunTotals : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            ALTER TABLE monitor_run ADD COLUMN costs TEXT;
            ALTER TABLE monitor_run ADD COLUMN total_calls INTEGER NOT NULL DEFAULT 0;
            ALTER TABLE monitor_run ADD COLUMN total_micro_usd INTEGER NOT NULL DEFAULT 0;
            CREATE INDEX ix_monitor_run_total ON monitor_run (total_micro_usd, run_id);
            """
        );

    protected override void Down(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            DROP INDEX ix_monitor_run_total;
            ALTER TABLE monitor_run DROP COLUMN total_micro_usd;
            ALTER TABLE monitor_run DROP COLUMN total_calls;
            ALTER TABLE monitor_run DROP COLUMN costs;
            """
        );
}
