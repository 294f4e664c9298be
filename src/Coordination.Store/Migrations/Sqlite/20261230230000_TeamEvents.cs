using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Persistence.Migrations.Sqlite;

/// <summary>The domain events that a team may publish, and those that it subscribes to.</summary>
[DbContext(typeof(SqliteMessagingDbContext))]
[Migration("20261230230000_TeamEvents")]
internal sealed class TeamEvents : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            ALTER TABLE team ADD COLUMN publishes TEXT;
            ALTER TABLE team ADD COLUMN subscribes TEXT;
            """
        );

    protected override void Down(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            ALTER TABLE team DROP COLUMN publishes;
            ALTER TABLE team DROP COLUMN subscribes;
            """
        );
}
