using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Persistence.Migrations.Postgres;

/// <summary>Whether the cost of a call is a lower bound (at-least) or approximate (about). It is null for an exact cost.</summary>
[DbContext(typeof(PostgresMessagingDbContext))]
[Migration("20261231020000_CostAccuracy")]
internal sealed class CostAccuracy : Migration
{
    private static readonly FunctionEditV1[] Edits =
    [
        FunctionEditV1.Replace("cost_of_run", "IS NULL)::int AS unknown", "IS NULL OR s.accuracy IS NOT DISTINCT FROM 'at-least')::int AS unknown"),
        FunctionEditV1.Replace("cost_of_run", "IS NOT NULL)::int AS estimated", "IS NOT NULL OR s.accuracy IS NOT DISTINCT FROM 'about')::int AS estimated"),
    ];

    protected override void Up(MigrationBuilder migrationBuilder)
    {
        migrationBuilder.Sql("ALTER TABLE coordination.spend ADD COLUMN accuracy text;");
        foreach (var edit in Edits)
            migrationBuilder.Sql(edit.Up);
    }

    protected override void Down(MigrationBuilder migrationBuilder)
    {
        foreach (var edit in Edits)
            migrationBuilder.Sql(edit.Down);
        migrationBuilder.Sql("ALTER TABLE coordination.spend DROP COLUMN accuracy;");
    }
}
