using Coordination.Persistence.Migrations;
using Coordination.Sagas.Runs;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Sagas.Migrations.Postgres;

/// <summary>Makes the <c>SECURITY DEFINER</c> functions of runs check their caller, and lets a team's step send messages to its run and the runs above it.</summary>
[DbContext(typeof(PostgresRunsDbContext))]
[Migration("20261229220100_RunCallerRights")]
internal sealed class RunCallerRights : Migration
{
    private static readonly FunctionEditV1[] Edits =
    [
        FunctionEditV1.Require("fencing_token", "UPDATE", "step_claim"),
        // record_read starts with record_check.
        FunctionEditV1.Require("record_check", "SELECT", "shared_record", "coord_v1_records"),
        FunctionEditV1.Require("record_put", "INSERT", "shared_record"),
        FunctionEditV1.Require("message_send", "INSERT", "run_message"),
        FunctionEditV1.Require("message_next", "UPDATE", "run_message"),
        FunctionEditV1.Require("message_take", "UPDATE", "run_message"),
        FunctionEditV1.Replace("feed_caller_is_team", "RETURN TRUE;", "PERFORM coordination.require_right(privilege, 'feed_event'); RETURN TRUE;"),
        FunctionEditV1.Replace("message_send", "as_team || chr(10)) > 0", "as_team || chr(10)) > 0 OR coordination.works_for_run(of_run, string_to_array(t.agents || ',' || t.voters, ','))"),
    ];

    protected override void Up(MigrationBuilder migrationBuilder)
    {
        migrationBuilder.Sql(
            """
            -- Whether the host has dispatched a step or compensation of the run, or of a run below it, to one of the agent types.
            -- It reads the history, which only hosts write and which outlasts the step: the step's result may overtake its message.
            CREATE FUNCTION coordination.works_for_run(of_run uuid, agent_types text[]) RETURNS boolean LANGUAGE plpgsql STABLE SET jit = off AS $$
            BEGIN
                RETURN EXISTS (
                    WITH RECURSIVE tree (run_id) AS (SELECT of_run UNION SELECT c.run_id FROM tree JOIN coordination.run_child c ON c.parent_run_id = tree.run_id)
                    SELECT FROM tree CROSS JOIN LATERAL (
                        SELECT FROM coordination.run r, json_array_elements(r.plan::json -> 'steps') AS s(step),
                            LATERAL (VALUES ('step-dispatched', s.step ->> 'agentType'), ('step-compensating', s.step -> 'compensation' ->> 'agentType')) AS work(type, agent_type)
                        WHERE r.run_id = tree.run_id AND work.agent_type = ANY (agent_types)
                            AND EXISTS (SELECT FROM coordination.run_history h WHERE h.run_id = r.run_id AND h.step_id = s.step ->> 'id' AND h.type = work.type)
                        LIMIT 1) AS dispatched);
            END $$;
            """
        );
        foreach (var edit in Edits)
            migrationBuilder.Sql(edit.Up);
    }

    protected override void Down(MigrationBuilder migrationBuilder)
    {
        foreach (var edit in Edits)
            migrationBuilder.Sql(edit.Down);
        migrationBuilder.Sql("DROP FUNCTION coordination.works_for_run;");
    }
}
