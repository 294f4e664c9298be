using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Persistence.Migrations.Sqlite;

/// <summary>The prefixes of the lock and record names that a team may use.</summary>
[DbContext(typeof(SqliteMessagingDbContext))]
[Migration("20261228080000_TeamLocks")]
internal sealed class TeamLocks : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            ALTER TABLE team ADD COLUMN locks TEXT;
            """
        );

    protected override void Down(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            ALTER TABLE team DROP COLUMN locks;
            """
        );
}
