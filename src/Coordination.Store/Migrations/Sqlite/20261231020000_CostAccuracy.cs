using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Persistence.Migrations.Sqlite;

/// <summary>Whether the cost of a call is a lower bound (at-least) or approximate (about). It is null for an exact cost.</summary>
[DbContext(typeof(SqliteMessagingDbContext))]
[Migration("20261231020000_CostAccuracy")]
internal sealed class CostAccuracy : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.Sql("ALTER TABLE spend ADD COLUMN accuracy TEXT;");

    protected override void Down(MigrationBuilder migrationBuilder) => migrationBuilder.Sql("ALTER TABLE spend DROP COLUMN accuracy;");
}
