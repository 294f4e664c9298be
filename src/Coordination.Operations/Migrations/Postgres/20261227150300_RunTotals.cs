using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Monitor.Migrations.Postgres;

/// <summary>Adds a run's settled cost to the run list. The defaults let a monitor of an earlier release keep writing the list.</summary>
[DbContext(typeof(PostgresMonitorDbContext))]
[Migration("20261227150300_RunTotals")]
internal sealed class RunTotals : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            SELECT set_config('lock_timeout', '5s', TRUE);

            ALTER TABLE coordination.monitor_run ADD COLUMN costs text;
            ALTER TABLE coordination.monitor_run ADD COLUMN total_calls bigint NOT NULL DEFAULT 0;
            ALTER TABLE coordination.monitor_run ADD COLUMN total_micro_usd bigint NOT NULL DEFAULT 0;
            CREATE INDEX ix_monitor_run_total ON coordination.monitor_run (total_micro_usd, run_id);
            """
        );

    protected override void Down(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            DROP INDEX coordination.ix_monitor_run_total;
            ALTER TABLE coordination.monitor_run DROP COLUMN total_micro_usd;
            ALTER TABLE coordination.monitor_run DROP COLUMN total_calls;
            ALTER TABLE coordination.monitor_run DROP COLUMN costs;
            """
        );
}
