using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Monitor.Migrations.Sqlite;

/// <summary>Lets the monitor's views read the steps of split runs.</summary>
[DbContext(typeof(SqliteMonitorDbContext))]
[Migration("20261231090100_SplitRuns")]
internal sealed class SplitRuns : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.Sql(StepViewsV1.Sqlite("whole_run"));

    protected override void Down(MigrationBuilder migrationBuilder) => migrationBuilder.Sql(StepViewsV1.Sqlite("run"));
}
