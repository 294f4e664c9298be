using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Persistence.Migrations.Postgres;

/// <summary>Makes the <c>SECURITY DEFINER</c> functions of large values, budgets and backends check their caller.</summary>
[DbContext(typeof(PostgresMessagingDbContext))]
[Migration("20261229220000_CallerRights")]
internal sealed class CallerRights : Migration
{
    private static readonly FunctionEditV1[] Edits =
    [
        FunctionEditV1.Require("read_body", "SELECT", "stored_body"),
        FunctionEditV1.Require("store_body", "INSERT", "stored_body"),
        // A worker's role needs no grant on the tables of budgets and backends.
        FunctionEditV1.Require("model_prices", "SELECT", "model_price", "step_claim"),
        FunctionEditV1.Require("budget_coverage", "SELECT", "budget", "step_claim"),
        FunctionEditV1.Require("budgets_of_claim", "SELECT", "step_claim"),
        FunctionEditV1.Require("budget_left", "SELECT", "step_claim"),
        FunctionEditV1.Require("charge", "UPDATE", "step_claim"),
        FunctionEditV1.Require("backend_read", "SELECT", "backend_state", "step_claim"),
        FunctionEditV1.Require("backend_write", "UPDATE", "backend_state", "step_claim"),
        // Clients read a run and its cost in one statement, so a role that may read only runs gets null instead of an error.
        FunctionEditV1.Require("cost_of_run", "SELECT", "spend", "coord_v1_run_costs", "coord_v1_runs"),
        FunctionEditV1.Replace("cost_of_run", "ELSIF left(", "ELSIF NOT coordination.has_right('SELECT', 'spend', 'coord_v1_run_costs') THEN RETURN NULL; ELSIF left("),
    ];

    protected override void Up(MigrationBuilder migrationBuilder)
    {
        migrationBuilder.Sql(
            """
            -- Whether the caller is a team of this installation, or has the privilege on one of the relations, as its login or as the role that it has set.
            -- The calling function must still confine a team to its own rows.
            CREATE FUNCTION coordination.has_right(privilege text, VARIADIC relations text[]) RETURNS boolean LANGUAGE plpgsql STABLE AS $$
            DECLARE
                relation text;
            BEGIN
                IF left(CAST(SESSION_USER AS text), 5) = 'team-' THEN
                    -- The collation lets the lookup use the primary key where the calling function has turned sequential scans off.
                    IF EXISTS (SELECT FROM coordination.team t WHERE t.name = substr(SESSION_USER, 6) COLLATE "default") THEN
                        RETURN TRUE;
                    END IF;
                END IF;
                FOREACH relation IN ARRAY relations LOOP
                    IF has_table_privilege(SESSION_USER, to_regclass('coordination.' || relation), privilege)
                        OR has_table_privilege(NULLIF(current_setting('role'), 'none'), to_regclass('coordination.' || relation), privilege) THEN
                        RETURN TRUE;
                    END IF;
                END LOOP;
                RETURN FALSE;
            END $$;

            CREATE FUNCTION coordination.require_right(privilege text, VARIADIC relations text[]) RETURNS void LANGUAGE plpgsql STABLE AS $$
            BEGIN
                IF NOT coordination.has_right(privilege, VARIADIC relations) THEN
                    RAISE insufficient_privilege USING MESSAGE = 'permission denied for table ' || relations[1],
                        HINT = format('Role %I needs %s on coordination.%I.', SESSION_USER, privilege, relations[1]);
                END IF;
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
        migrationBuilder.Sql("DROP FUNCTION coordination.require_right, coordination.has_right;");
    }
}
