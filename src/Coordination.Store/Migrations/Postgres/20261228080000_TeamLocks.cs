using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Persistence.Migrations.Postgres;

/// <summary>The prefixes of the lock and record names that a team may use.</summary>
[DbContext(typeof(PostgresMessagingDbContext))]
[Migration("20261228080000_TeamLocks")]
internal sealed class TeamLocks : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            SELECT set_config('lock_timeout', '5s', TRUE);
            ALTER TABLE coordination.team ADD COLUMN locks text;
            """
        );

    protected override void Down(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            ALTER TABLE coordination.team DROP COLUMN locks;
            """
        );
}
