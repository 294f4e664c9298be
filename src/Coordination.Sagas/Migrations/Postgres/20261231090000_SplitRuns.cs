using Coordination.Persistence.Migrations;
using Coordination.Sagas.Runs;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Sagas.Migrations.Postgres;

/// <summary>Adds the rows of large runs' steps, and the view that shows every run as one row.</summary>
[DbContext(typeof(PostgresRunsDbContext))]
[Migration("20261231090000_SplitRuns")]
internal sealed class SplitRuns : Migration
{
    private static readonly FunctionEditV1 Feed = FunctionEditV1.Replace("feed_copy", "JOIN coordination.run r ON", "JOIN coordination.whole_run r ON");

    protected override void Up(MigrationBuilder migrationBuilder)
    {
        migrationBuilder.Sql(
            """
            CREATE TABLE coordination.run_step (
                run_id uuid NOT NULL, step_id text NOT NULL, position integer NOT NULL, state text NOT NULL, content text,
                PRIMARY KEY (run_id, step_id));

            -- A database with runs may still have hosts of an earlier release, which cannot read a split run.
            CREATE TABLE coordination.pending_upgrade (feature text NOT NULL PRIMARY KEY);
            INSERT INTO coordination.pending_upgrade (feature) SELECT 'split-runs' WHERE EXISTS (SELECT FROM coordination.run);

            CREATE VIEW coordination.whole_run AS
            SELECT r.run_id, r.version, r.status, r.tenant, r.requester, r.business_scope, r.name, r.plan_hash, r.plan,
                   r.accepted_at, r.deadline_at, r.ended_at, r.reason, r.failed_step, r.ending, r.history_count, r.compensated, r.outputs,
                   r.transaction_id, r.hops, r.trace_parent, r.parent_call, r.parent_run_id, r.parent_step_id, r.stood_until, r.watched_by, r.not_compensated,
                   r.budgets, r.locks, r.priority, r.fairness_key, r.tree_root_id,
                   CASE WHEN substr(r.steps, 1, 1) = '{' THEN (SELECT '[' || string_agg(s.state, ',' ORDER BY s.position) || ']'
                       FROM coordination.run_step s WHERE s.run_id = r.run_id) ELSE r.steps END AS steps,
                   CASE WHEN substr(r.steps, 1, 1) = '{' THEN (SELECT '{' || string_agg(to_json(s.step_id)::text || ':' || s.content, ',' ORDER BY s.position) || '}'
                       FROM coordination.run_step s WHERE s.run_id = r.run_id) ELSE r.content END AS content
            FROM coordination.run r;
            """
        );
        migrationBuilder.Sql(StepViewsV1.Postgres("whole_run"));
        migrationBuilder.Sql(Feed.Up);
    }

    protected override void Down(MigrationBuilder migrationBuilder)
    {
        migrationBuilder.Sql(Feed.Down);
        migrationBuilder.Sql(StepViewsV1.Postgres("run"));
        migrationBuilder.Sql(
            """
            UPDATE coordination.run r SET steps = w.steps, content = w.content
            FROM coordination.whole_run w WHERE w.run_id = r.run_id AND substr(r.steps, 1, 1) = '{';
            DROP VIEW coordination.whole_run;
            DROP TABLE coordination.run_step, coordination.pending_upgrade;
            """
        );
    }
}
