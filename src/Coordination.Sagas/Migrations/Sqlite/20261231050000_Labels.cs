using Coordination.Sagas.Runs;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Sagas.Migrations.Sqlite;

/// <summary>Adds the labels of runs and ballots, and shows a submitter what its run's result lacks.</summary>
[DbContext(typeof(SqliteRunsDbContext))]
[Migration("20261231050000_Labels")]
internal sealed class Labels : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder)
    {
        migrationBuilder.Sql(
            """
            CREATE TABLE run_label (
                run_id TEXT NOT NULL, label TEXT NOT NULL, tenant TEXT NOT NULL, kind TEXT NOT NULL, run_ended_at INTEGER,
                PRIMARY KEY (run_id, label));
            CREATE INDEX ix_run_label_label ON run_label (label);
            CREATE INDEX ix_run_label_retired ON run_label (run_ended_at) WHERE run_ended_at IS NOT NULL;
            """
        );
        migrationBuilder.Sql(DegradedRunsV1.Sqlite(DegradedRunsV1.SqliteMissing));
    }

    protected override void Down(MigrationBuilder migrationBuilder)
    {
        migrationBuilder.Sql("DROP TABLE run_label;");
        migrationBuilder.Sql(DegradedRunsV1.Sqlite(missing: ""));
    }
}
