using Coordination.Sagas.Runs;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Sagas.Migrations.Postgres;

/// <summary>Adds the labels of runs and ballots, and shows a submitter what its run's result lacks.</summary>
[DbContext(typeof(PostgresRunsDbContext))]
[Migration("20261231050000_Labels")]
internal sealed class Labels : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder)
    {
        migrationBuilder.Sql(
            """
            CREATE TABLE coordination.run_label (
                run_id uuid NOT NULL, label text NOT NULL, tenant text NOT NULL, kind text NOT NULL, run_ended_at timestamp with time zone,
                PRIMARY KEY (run_id, label));
            CREATE INDEX ix_run_label_label ON coordination.run_label (label);
            CREATE INDEX ix_run_label_retired ON coordination.run_label (run_ended_at) WHERE run_ended_at IS NOT NULL;
            """
        );
        migrationBuilder.Sql(DegradedRunsV1.Postgres(DegradedRunsV1.PostgresMissing));
    }

    protected override void Down(MigrationBuilder migrationBuilder)
    {
        migrationBuilder.Sql("DROP TABLE coordination.run_label; DROP VIEW coordination.own_run;");
        migrationBuilder.Sql(DegradedRunsV1.Postgres(missing: ""));
    }
}
