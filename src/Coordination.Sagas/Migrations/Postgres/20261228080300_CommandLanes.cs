using Coordination.Sagas.Runs;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Sagas.Migrations.Postgres;

/// <summary>The lane of a held command. Older hosts leave the defaults: normal priority and no fairness key.</summary>
[DbContext(typeof(PostgresRunsDbContext))]
[Migration("20261228080300_CommandLanes")]
internal sealed class CommandLanes : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            ALTER TABLE coordination.agent_order ADD COLUMN turn_rank integer NOT NULL DEFAULT 2;
            ALTER TABLE coordination.agent_order ADD COLUMN tenant text NOT NULL DEFAULT '';
            ALTER TABLE coordination.agent_order ADD COLUMN fairness_key text NOT NULL DEFAULT '';
            CREATE INDEX ix_agent_order_lane ON coordination.agent_order (agent_type, turn_rank, tenant, fairness_key, created_at) WHERE sent_at IS NULL;
            """
        );

    protected override void Down(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            DROP INDEX coordination.ix_agent_order_lane;
            ALTER TABLE coordination.agent_order DROP COLUMN turn_rank;
            ALTER TABLE coordination.agent_order DROP COLUMN tenant;
            ALTER TABLE coordination.agent_order DROP COLUMN fairness_key;
            """
        );
}
