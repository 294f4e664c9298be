using Coordination.Sagas.Runs;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Sagas.Migrations.Postgres;

/// <summary>The tables of the live feed, and the functions through which every login uses them.</summary>
[DbContext(typeof(PostgresRunsDbContext))]
[Migration("20261229200100_LiveFeed")]
internal sealed class LiveFeed : Migration
{
    // The plans are cached from when the tables may have been empty, so they are confined to index lookups.
    private const string Settings = """
        SET search_path = pg_catalog, pg_temp SET plan_cache_mode = force_generic_plan SET jit = off SET lock_timeout = '1s'
            SET enable_seqscan = off SET enable_bitmapscan = off SET enable_hashjoin = off SET enable_mergejoin = off
        """;

    private const string OwnClaim = """
        (NOT p_is_team OR EXISTS (SELECT FROM coordination.team t
            WHERE t.name = substr(SESSION_USER, 6) AND t.tenant = c.tenant AND c.agent_type = ANY (string_to_array(t.agents, ','))))
        """;

    private static readonly FeedSqlV1 Sql = new(isSqlite: false);

    protected override void Up(MigrationBuilder migrationBuilder)
    {
        migrationBuilder.Sql(Tables);
        // The statements' parameters become variables.
        migrationBuilder.Sql(string.Join("\n\n", Helpers, Read, Write, Texts).Replace("@", "p_", StringComparison.Ordinal));
    }

    private const string Tables = """
        -- The events of a run tree, numbered in the order of their commits. The step id is empty for an event of a run.
        CREATE TABLE coordination.feed_event (
            root_id uuid NOT NULL, seq bigint NOT NULL, run_id uuid NOT NULL, step_id text NOT NULL, type text NOT NULL, at timestamptz NOT NULL,
            attempt integer, status text, reason text, name text, percent integer, ballot_id uuid, text text, PRIMARY KEY (root_id, seq));
        CREATE INDEX ix_feed_event_step ON coordination.feed_event (run_id, step_id, type, seq);
        CREATE INDEX ix_feed_event_ballot ON coordination.feed_event (run_id) WHERE type = 'ballot-opened';
        CREATE INDEX ix_feed_event_progress ON coordination.feed_event (at) WHERE type = 'progress';

        -- The version of a run, and the part of its history, that its feed has.
        CREATE TABLE coordination.feed_run (
            run_id uuid PRIMARY KEY, root_id uuid NOT NULL, version integer NOT NULL, status text NOT NULL, voting boolean NOT NULL,
            copied integer NOT NULL, upto integer NOT NULL, due boolean NOT NULL) WITH (fillfactor = 70);
        CREATE INDEX ix_feed_run_root ON coordination.feed_run (root_id);

        -- The last write of a step's text. The time has no index, so that a write changes no index.
        CREATE TABLE coordination.feed_step (
            run_id uuid NOT NULL, step_id text NOT NULL, attempt integer NOT NULL, epoch bigint NOT NULL, number bigint NOT NULL, closed boolean NOT NULL,
            written_at timestamptz NOT NULL, expired boolean NOT NULL, PRIMARY KEY (run_id, step_id)) WITH (fillfactor = 50);
        CREATE INDEX ix_feed_step_live ON coordination.feed_step (expired) WHERE NOT expired;
        """;

    private static string Helpers =>
        $"""
            -- Whether the caller is a team. Any other login needs the privilege on the table, so that a role for reports cannot read text.
            CREATE FUNCTION coordination.feed_caller_is_team(privilege text) RETURNS boolean LANGUAGE plpgsql STABLE AS $$
            BEGIN
                IF left(CAST(SESSION_USER AS text), 5) = 'team-' THEN
                    RETURN TRUE;
                ELSIF has_table_privilege(SESSION_USER, 'coordination.feed_event', privilege) THEN
                    RETURN FALSE;
                END IF;
                RAISE EXCEPTION 'permission denied for table feed_event' USING ERRCODE = '42501';
            END $$;

            -- Locks a tree's feed and brings it up to date. It never waits: it returns false if another transaction has the lock. A reader locks only if there is
            -- something to copy.
            CREATE FUNCTION coordination.feed_copy(@root uuid, @writes boolean) RETURNS boolean LANGUAGE plpgsql AS $$
            DECLARE
                @changed boolean; @voting boolean; @escalated boolean := FALSE;
            BEGIN
                IF NOT @writes THEN
                    {Sql.State} INTO @changed, @voting;
                    IF @voting AND to_regclass('coordination.ballot') IS NOT NULL THEN
                        @escalated := ({Sql.HasEscalations});
                    END IF;
                    IF NOT (@changed OR @escalated) THEN
                        RETURN TRUE;
                    END IF;
                END IF;
                IF NOT pg_try_advisory_xact_lock(1717921124, hashtext(CAST(@root AS text))) THEN
                    RETURN FALSE;
                END IF;
                {Sql.State} INTO @changed, @voting;
                IF @changed THEN
                    {Sql.Mark};
                    IF ({Sql.HasEndedWriters}) THEN
                        {Sql.SettleTexts};
                    END IF;
                    {Sql.Copy};
                    {Sql.Copied};
                END IF;
                IF (@changed OR @voting) AND to_regclass('coordination.ballot') IS NOT NULL THEN
                    {Sql.CopyEscalations};
                END IF;
                RETURN TRUE;
            END $$;
            """;

    private static string Read =>
        $"""
            -- For each run that the caller may see: a row with the run and the number of its tree's last event, and then the events after the position.
            CREATE FUNCTION coordination.feed_read(@runs uuid[], @positions bigint[])
                RETURNS TABLE (seq bigint, run_id uuid, step_id text, type text, at timestamptz, status text, reason text, name text, text text, percent integer,
                    ballot_id uuid, request integer)
                LANGUAGE plpgsql SECURITY DEFINER {Settings} AS $$
            #variable_conflict use_column
            DECLARE
                @is_team boolean := coordination.feed_caller_is_team('SELECT');
                @for_people boolean := NOT @is_team OR EXISTS (SELECT FROM coordination.team t WHERE t.name = substr(SESSION_USER, 6) AND t.for_people);
                @copied uuid[] := ARRAY[]::uuid[];
                @watched uuid; @after bigint; @run uuid; @root uuid; @head bigint;
            BEGIN
                FOR @request IN 1 .. least(cardinality(@runs), 200) LOOP
                    @watched := @runs[@request];
                    @after := @positions[@request];
                    {Sql.Find("(NOT @is_team OR strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0)")} INTO @run, @root, @head;
                    CONTINUE WHEN NOT FOUND;
                    IF @root <> ALL (@copied) THEN
                        @copied := @copied || @root;
                        PERFORM coordination.feed_copy(@root, FALSE);
                        @head := COALESCE((SELECT max(e.seq) FROM coordination.feed_event e WHERE e.root_id = @root), 0);
                    END IF;
                    seq := @head; run_id := @run; request := @request;
                    RETURN NEXT;
                    IF @head > @after THEN
                        RETURN QUERY SELECT page.*, @request FROM ({Sql.Page("(@for_people OR e.type NOT IN ('question', 'escalated'))")}) page;
                    END IF;
                END LOOP;
            END $$;
            """;

    private static string Write =>
        $"""
            -- Returns the claims whose feed another transaction has locked. It ignores a write that is malformed or has no open claim of the caller.
            CREATE FUNCTION coordination.feed_write(@writes text) RETURNS SETOF uuid LANGUAGE plpgsql SECURITY DEFINER {Settings} AS $$
            DECLARE
                @is_team boolean := coordination.feed_caller_is_team('INSERT');
                @locked uuid[] := ARRAY[]::uuid[];
                @busy uuid[] := ARRAY[]::uuid[];
                @claim uuid; @epoch bigint; @number bigint; @type text; @name text; @text text; @root uuid; @run uuid; @step text; @attempt integer;
            BEGIN
                FOR @claim, @epoch, @number, @type, @name, @text IN
                    SELECT w.claim, w.epoch, w.number, w.type, w.name, w.text
                    FROM json_to_recordset(CAST(@writes AS json)) AS w(claim uuid, epoch bigint, number bigint, type text, name text, text text)
                    WHERE w.number > 0 AND CASE WHEN w.type IN ('text', 'replaced') THEN length(w.name) BETWEEN 1 AND 100 AND length(w.text) <= 262144
                        ELSE w.type IN ('open', 'close', 'dropped') AND w.text IS NULL AND COALESCE(length(w.name), 1) BETWEEN 1 AND 100 END
                LOOP
                    {FeedClaimsV1.Open("coordination.", OwnClaim)} INTO @root, @run, @step, @attempt;
                    CONTINUE WHEN NOT FOUND;
                    IF @root <> ALL (@locked) THEN
                        IF @root = ANY (@busy) THEN
                            RETURN NEXT @claim;
                            CONTINUE;
                        ELSIF NOT coordination.feed_copy(@root, TRUE) THEN
                            @busy := @busy || @root;
                            RETURN NEXT @claim;
                            CONTINUE;
                        END IF;
                        @locked := @locked || @root;
                    END IF;
                    {Sql.Admit};
                    CONTINUE WHEN NOT FOUND OR @type IN ('open', 'close');
                    IF @type = 'replaced' THEN
                        {Sql.Prune};
                    END IF;
                    {Sql.Append};
                END LOOP;
            END $$;
            """;

    private static string Texts =>
        $"""
            CREATE FUNCTION coordination.feed_texts(@claim uuid, @epoch bigint) RETURNS TABLE (type text, name text, text text)
                LANGUAGE plpgsql STABLE SECURITY DEFINER {Settings} AS $$
            DECLARE
                @is_team boolean := coordination.feed_caller_is_team('SELECT');
                @root uuid; @run uuid; @step text; @attempt integer;
            BEGIN
                {FeedClaimsV1.Open("coordination.", OwnClaim)} INTO @root, @run, @step, @attempt;
                IF FOUND THEN
                    RETURN QUERY {Sql.Texts};
                END IF;
            END $$;
            """;

    protected override void Down(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            DROP FUNCTION coordination.feed_texts, coordination.feed_write, coordination.feed_read, coordination.feed_copy, coordination.feed_caller_is_team;
            DROP TABLE coordination.feed_step, coordination.feed_run, coordination.feed_event;
            """
        );
}
