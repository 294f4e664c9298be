using Coordination.Persistence.Migrations;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Monitor.Migrations.Postgres;

/// <summary>Lets the monitor's views read the steps of split runs.</summary>
[DbContext(typeof(PostgresMonitorDbContext))]
[Migration("20261231090100_SplitRuns")]
internal sealed class SplitRuns : Migration
{
    private static readonly FunctionEditV1 Assigned = FunctionEditV1.Replace(
        "is_assigned",
        "r.steps INTO work",
        "COALESCE((SELECT '[' || s.state || ']' FROM coordination.run_step s WHERE s.run_id = r.run_id AND s.step_id = of_step), r.steps) AS steps INTO work"
    );

    protected override void Up(MigrationBuilder migrationBuilder)
    {
        migrationBuilder.Sql(StepViewsV1.Postgres("whole_run"));
        migrationBuilder.Sql(Assigned.Up);
    }

    protected override void Down(MigrationBuilder migrationBuilder)
    {
        migrationBuilder.Sql(Assigned.Down);
        migrationBuilder.Sql(StepViewsV1.Postgres("run"));
    }
}
