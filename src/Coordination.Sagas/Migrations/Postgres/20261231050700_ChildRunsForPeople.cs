using Coordination.Sagas.Runs;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Sagas.Migrations.Postgres;

/// <summary>A team for people reads which runs of its tenant have called which, so that it finds the open questions of a run tree.</summary>
[DbContext(typeof(PostgresRunsDbContext))]
[Migration("20261231050700_ChildRunsForPeople")]
internal sealed class ChildRunsForPeople : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            SELECT set_config('lock_timeout', '5s', TRUE);

            CREATE VIEW coordination.own_child_run WITH (security_barrier) AS
            SELECT c.run_id, c.parent_run_id, c.root_run_id FROM coordination.run_child c JOIN coordination.run r ON r.run_id = c.run_id
            WHERE r.tenant = (SELECT t.tenant FROM coordination.team t WHERE 'team-' || t.name = SESSION_USER AND t.for_people);
            """
        );

    protected override void Down(MigrationBuilder migrationBuilder) => migrationBuilder.Sql("DROP VIEW coordination.own_child_run;");
}
