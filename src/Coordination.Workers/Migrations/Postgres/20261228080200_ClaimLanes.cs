using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Workers.Migrations.Postgres;

/// <summary>The lane of a claim. Older workers leave the defaults: normal priority and no fairness key.</summary>
[DbContext(typeof(PostgresWorkersDbContext))]
[Migration("20261228080200_ClaimLanes")]
internal sealed class ClaimLanes : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            ALTER TABLE coordination.step_claim ADD COLUMN turn_rank integer NOT NULL DEFAULT 2;
            ALTER TABLE coordination.step_claim ADD COLUMN fairness_key text NOT NULL DEFAULT '';
            CREATE INDEX ix_step_claim_lane ON coordination.step_claim (agent_type, turn_rank, tenant, fairness_key, expires_at) WHERE state <> 'done' AND (owner IS NULL OR turn_rank = 0);
            """
        );

    protected override void Down(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            DROP INDEX coordination.ix_step_claim_lane;
            ALTER TABLE coordination.step_claim DROP COLUMN turn_rank;
            ALTER TABLE coordination.step_claim DROP COLUMN fairness_key;
            """
        );
}
