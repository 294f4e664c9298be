using Coordination.Sagas.Runs;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Sagas.Migrations.Sqlite;

/// <summary>Adds the rows of large runs' steps, and the view that shows every run as one row.</summary>
[DbContext(typeof(SqliteRunsDbContext))]
[Migration("20261231090000_SplitRuns")]
internal sealed class SplitRuns : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder)
    {
        migrationBuilder.Sql(
            """
            CREATE TABLE run_step (
                run_id TEXT NOT NULL, step_id TEXT NOT NULL, position INTEGER NOT NULL, state TEXT NOT NULL, content TEXT,
                PRIMARY KEY (run_id, step_id));

            CREATE VIEW whole_run AS
            SELECT r.run_id, r.version, r.status, r.tenant, r.requester, r.business_scope, r.name, r.plan_hash, r.plan,
                   r.accepted_at, r.deadline_at, r.ended_at, r.reason, r.failed_step, r.ending, r.history_count, r.compensated, r.outputs,
                   r.transaction_id, r.hops, r.trace_parent, r.parent_call, r.parent_run_id, r.parent_step_id, r.stood_until, r.watched_by, r.not_compensated,
                   r.budgets, r.locks, r.priority, r.fairness_key, r.tree_root_id,
                   CASE WHEN substr(r.steps, 1, 1) = '{' THEN (SELECT '[' || group_concat(state, ',') || ']'
                       FROM (SELECT s.state FROM run_step s WHERE s.run_id = r.run_id ORDER BY s.position)) ELSE r.steps END AS steps,
                   CASE WHEN substr(r.steps, 1, 1) = '{' THEN (SELECT '{' || group_concat(json_quote(step_id) || ':' || content, ',') || '}'
                       FROM (SELECT s.step_id, s.content FROM run_step s WHERE s.run_id = r.run_id ORDER BY s.position)) ELSE r.content END AS content
            FROM run r;
            """
        );
        migrationBuilder.Sql(StepViewsV1.Sqlite("whole_run"));
    }

    protected override void Down(MigrationBuilder migrationBuilder)
    {
        migrationBuilder.Sql(StepViewsV1.Sqlite("run"));
        migrationBuilder.Sql(
            """
            UPDATE run SET (steps, content) = (SELECT w.steps, w.content FROM whole_run w WHERE w.run_id = run.run_id) WHERE substr(steps, 1, 1) = '{';
            DROP VIEW whole_run;
            DROP TABLE run_step;
            """
        );
    }
}
