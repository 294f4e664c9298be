using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Persistence.Migrations.Postgres;

/// <summary>The domain events that a team may publish, and those that it subscribes to.</summary>
[DbContext(typeof(PostgresMessagingDbContext))]
[Migration("20261230230000_TeamEvents")]
internal sealed class TeamEvents : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            SELECT set_config('lock_timeout', '5s', TRUE);
            ALTER TABLE coordination.team ADD COLUMN publishes text;
            ALTER TABLE coordination.team ADD COLUMN subscribes text;
            """
        );

    protected override void Down(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            ALTER TABLE coordination.team DROP COLUMN publishes;
            ALTER TABLE coordination.team DROP COLUMN subscribes;
            """
        );
}
