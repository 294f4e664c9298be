using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Persistence.Migrations.Postgres;

/// <summary>The database records who writes a dead letter. An existing letter of a team's agent is attributed to that team, which could have written it.</summary>
[DbContext(typeof(PostgresMessagingDbContext))]
[Migration("20261227100000_LetterAuthors")]
internal sealed class LetterAuthors : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            SELECT set_config('lock_timeout', '5s', TRUE);

            -- Readers lock the view before the table. The same order here cannot deadlock with them.
            CREATE OR REPLACE VIEW coordination.own_submission_letter WITH (security_barrier) AS
            SELECT d.id, d.reason, d.detail, d.group_id FROM coordination.dead_letter d
            WHERE d.state = 'open' AND d.message_type LIKE 'run.submit.%' AND d.endpoint NOT LIKE 'agent-%'
              AND ((SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR strpos(d.meta, '"coord-sent-by":"' || SESSION_USER || '"') > 0);

            ALTER TABLE coordination.dead_letter ADD written_by text;
            ALTER TABLE coordination.dead_letter ALTER COLUMN written_by SET DEFAULT SESSION_USER;

            UPDATE coordination.dead_letter d SET written_by = 'team-' || t.name FROM coordination.team t
            WHERE d.direction = 'in' AND d.endpoint LIKE 'agent-%' AND substr(d.endpoint, 7) = ANY (string_to_array(t.agents || ',' || t.voters, ','));
            """
        );

    protected override void Down(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            CREATE OR REPLACE VIEW coordination.own_submission_letter WITH (security_barrier) AS
            SELECT d.id, d.reason, d.detail, d.group_id FROM coordination.dead_letter d
            WHERE d.state = 'open' AND d.message_type LIKE 'run.submit.%'
              AND ((SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR strpos(d.meta, '"coord-sent-by":"' || SESSION_USER || '"') > 0);
            ALTER TABLE coordination.dead_letter DROP COLUMN written_by CASCADE;
            """
        );
}
