using Coordination.Faults.Checker;
using Npgsql;

namespace Coordination.Faults.Locks;

/// <summary>The system that the locks protect: counters behind a check of the fencing token. It knows nothing of the product, and logs every access.</summary>
internal static class LockTarget
{
    /// <summary>The target, and a trigger that logs each committed grant and release.</summary>
    public const string Schema = """
        CREATE SCHEMA faults;
        CREATE TABLE faults.open_gate (run_id uuid);
        CREATE TABLE faults.counter (name text PRIMARY KEY, value bigint NOT NULL, highest bigint);
        CREATE TABLE faults.access_log (seq bigserial, name text, token bigint, written bigint, run_id uuid, step_id text, execution uuid, process text, accepted boolean);
        -- Reads a counter, or writes it. Returns null for a token below the highest. A worker of a release without tokens is not checked.
        CREATE FUNCTION faults.access(of_name text, token bigint, written bigint, run uuid, step text, execution uuid, process text) RETURNS bigint LANGUAGE plpgsql AS $$
        DECLARE
            answer bigint;
        BEGIN
            INSERT INTO faults.counter AS c VALUES (of_name, COALESCE(written, 0), token)
            ON CONFLICT (name) DO UPDATE SET value = COALESCE(written, c.value), highest = greatest(c.highest, token) WHERE (token < c.highest) IS NOT TRUE
            RETURNING c.value INTO answer;
            INSERT INTO faults.access_log VALUES (DEFAULT, of_name, token, written, run, step, execution, process, answer IS NOT NULL);
            RETURN answer;
        END $$;

        CREATE TABLE faults.hold_log (seq bigserial, name text, run_id uuid, held boolean);
        CREATE FUNCTION faults.log_hold() RETURNS trigger LANGUAGE plpgsql AS $$
        DECLARE
            held_before boolean := OLD.granted_at IS NOT NULL AND OLD.closed_until IS NULL;
            held_after boolean := NEW.granted_at IS NOT NULL AND NEW.closed_until IS NULL;
        BEGIN
            IF held_before <> held_after THEN
                INSERT INTO faults.hold_log VALUES (DEFAULT, COALESCE(NEW.name, OLD.name), COALESCE(NEW.run_id, OLD.run_id), held_after);
            END IF;
            RETURN NULL;
        END $$;
        CREATE TRIGGER faults_log AFTER INSERT OR UPDATE OR DELETE ON coordination.lock_request FOR EACH ROW EXECUTE FUNCTION faults.log_hold();
        """;

    public static async Task<LockEvidence> ReadAsync(NpgsqlDataSource source, CancellationToken ct)
    {
        await using var store = await Moment.OfAsync(source, ct);
        return new LockEvidence
        {
            Accesses = await store.RowsAsync(
                "SELECT name, token, written, run_id, step_id, execution, accepted FROM faults.access_log ORDER BY seq",
                row => new Access(
                    row.GetString(0),
                    row.GetFieldValue<long?>(1),
                    row.GetFieldValue<long?>(2),
                    row.GetGuid(3),
                    row.GetString(4),
                    row.GetGuid(5),
                    row.GetBoolean(6)
                ),
                ct
            ),
            Holds = await store.RowsAsync(
                "SELECT name, run_id, held FROM faults.hold_log ORDER BY seq",
                row => new HoldChange(row.GetString(0), row.GetGuid(1), row.GetBoolean(2)),
                ct
            ),
            Runs = await store.RowsAsync(
                "SELECT run_id, name, lower(status) FROM coordination.run",
                row => new LockedRun(row.GetGuid(0), row.GetString(1), row.GetString(2)),
                ct
            ),
            Records = await store.RowsAsync(
                "SELECT name, CAST(value AS bigint), run_id FROM coordination.coord_v1_records ORDER BY version",
                row => new RecordWrite(row.GetString(0), row.GetInt64(1), row.GetGuid(2)),
                ct
            ),
            Left = await store.RowsAsync(
                """
                SELECT 'a request for ' || name FROM coordination.lock_request UNION ALL SELECT 'the row of ' || name FROM coordination.lock_name
                UNION ALL SELECT concat_ws(' ', 'a dead letter', message_type, reason) FROM coordination.dead_letter WHERE settled_at IS NULL
                """,
                row => row.GetString(0),
                ct
            ),
        };
    }
}
