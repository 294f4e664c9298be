using Coordination.Sagas.Runs;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Sagas.Migrations.Sqlite;

/// <summary>Lets an erasure find the shared records that a run has written.</summary>
[DbContext(typeof(SqliteRunsDbContext))]
[Migration("20261231131200_RecordsByRun")]
internal sealed class RecordsByRun : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            CREATE INDEX ix_shared_record_run_id ON shared_record (run_id) WHERE run_id IS NOT NULL;
            """
        );

    protected override void Down(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql("DROP INDEX ix_shared_record_run_id;");
}
