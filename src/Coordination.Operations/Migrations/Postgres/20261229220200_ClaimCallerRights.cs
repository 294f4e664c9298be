using Coordination.Persistence.Migrations;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Monitor.Migrations.Postgres;

/// <summary>Makes the <c>SECURITY DEFINER</c> functions behind the teams' policies check their caller.</summary>
[DbContext(typeof(PostgresMonitorDbContext))]
[Migration("20261229220200_ClaimCallerRights")]
internal sealed class ClaimCallerRights : Migration
{
    private static readonly FunctionEditV1[] Edits =
    [
        FunctionEditV1.Require("is_assigned", "SELECT", "run"),
        FunctionEditV1.Require("has_claim", "SELECT", "step_claim"),
    ];

    protected override void Up(MigrationBuilder migrationBuilder)
    {
        foreach (var edit in Edits)
            migrationBuilder.Sql(edit.Up);
    }

    protected override void Down(MigrationBuilder migrationBuilder)
    {
        foreach (var edit in Edits)
            migrationBuilder.Sql(edit.Down);
    }
}
