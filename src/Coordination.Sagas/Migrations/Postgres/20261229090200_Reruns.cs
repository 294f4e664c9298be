using Coordination.Sagas.Runs;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Sagas.Migrations.Postgres;

/// <summary>Links each rerun to its source, and to the original run that all reruns of reruns descend from.</summary>
[DbContext(typeof(PostgresRunsDbContext))]
[Migration("20261229090200_Reruns")]
internal sealed class Reruns : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            CREATE TABLE coordination.run_rerun (
                run_id uuid NOT NULL PRIMARY KEY, source_run_id uuid NOT NULL, original_run_id uuid NOT NULL, from_step text, requested_by text NOT NULL);
            CREATE INDEX ix_run_rerun_source ON coordination.run_rerun (source_run_id);
            CREATE INDEX ix_run_rerun_original ON coordination.run_rerun (original_run_id);
            """
        );

    protected override void Down(MigrationBuilder migrationBuilder) => migrationBuilder.Sql("DROP TABLE coordination.run_rerun;");
}
