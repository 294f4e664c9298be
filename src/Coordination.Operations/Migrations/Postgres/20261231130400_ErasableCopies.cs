using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Monitor.Migrations.Postgres;

/// <summary>
/// Lets erasure find the monitor's copies of content. An alert is attributed if <c>monitor_quote</c> lists all runs and ballots that it quotes.
/// </summary>
[DbContext(typeof(PostgresMonitorDbContext))]
[Migration("20261231130400_ErasableCopies")]
internal sealed class ErasableCopies : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            CREATE TABLE coordination.monitor_quote (matter_id uuid NOT NULL, source_id uuid NOT NULL, PRIMARY KEY (matter_id, source_id));
            CREATE INDEX ix_monitor_quote_source ON coordination.monitor_quote (source_id);
            ALTER TABLE coordination.monitor_matter ADD COLUMN attributed boolean NOT NULL DEFAULT false;
            ALTER TABLE coordination.monitor_notice ADD COLUMN attributed boolean NOT NULL DEFAULT false;
            CREATE INDEX ix_monitor_matter_unattributed ON coordination.monitor_matter (id) WHERE NOT attributed;
            CREATE INDEX ix_monitor_notice_unattributed ON coordination.monitor_notice (id) WHERE NOT attributed;
            CREATE INDEX ix_monitor_usage_requester ON coordination.monitor_usage (substr(requester, 1, 200), day);
            CREATE INDEX ix_monitor_operation_item_run ON coordination.monitor_operation_item (substr(target, 9, 36));
            """
        );

    protected override void Down(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            DROP INDEX coordination.ix_monitor_operation_item_run;
            DROP INDEX coordination.ix_monitor_usage_requester;
            DROP INDEX coordination.ix_monitor_notice_unattributed;
            DROP INDEX coordination.ix_monitor_matter_unattributed;
            ALTER TABLE coordination.monitor_notice DROP COLUMN attributed;
            ALTER TABLE coordination.monitor_matter DROP COLUMN attributed;
            DROP TABLE coordination.monitor_quote;
            """
        );
}
