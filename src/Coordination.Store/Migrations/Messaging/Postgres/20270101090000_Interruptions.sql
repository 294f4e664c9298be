--- Lets a message interrupt the open turns, gives a conversation a budget, and lets an erasure find a deleted conversation by its key.
--- The column "budget" has the terms that a sender has named last. The table "budget" has the limits in force.
ALTER TABLE coordination.conversation ADD COLUMN budget text;
ALTER TABLE coordination.conversation_turn ADD COLUMN interrupted boolean NOT NULL DEFAULT FALSE;
ALTER TABLE coordination.conversation_tombstone ADD COLUMN key_digest uuid;
CREATE INDEX ix_conversation_tombstone_key_digest ON coordination.conversation_tombstone (key_digest);

CREATE OR REPLACE FUNCTION coordination.conversation_leave_tombstones() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    INSERT INTO coordination.conversation_tombstone (run_id, first_run_id, message, input_hash, ended_at, key_digest)
    SELECT t.run_id, first_value(t.run_id) OVER (ORDER BY t.number),
        left(coordination.conversation_digest('message', OLD.tenant, OLD.team, OLD.agent_type, OLD.key, t.message_id), 32)::uuid,
        coordination.conversation_digest(t.input), COALESCE(t.ended_at, clock_timestamp()),
        left(coordination.conversation_digest('key', OLD.agent_type, OLD.key), 32)::uuid
    FROM coordination.conversation_turn t WHERE t.conversation_id = OLD.id
    ON CONFLICT DO NOTHING;
    -- A submission that is lost would never be rejected, and its caller would wait in vain.
    IF to_regclass('coordination.run_rejection') IS NOT NULL THEN
        INSERT INTO coordination.run_rejection (message_id, run_id, tenant, at, reason, problems, watched_by)
        SELECT gen_random_uuid(), t.run_id, OLD.tenant, clock_timestamp(), 'ADMISSION_DENIED',
            '[{"code":"ADMISSION_DENIED","path":"runId","message":"The conversation was deleted before the turn had started."}]',
            chr(10) || NULLIF(OLD.team, '') || chr(10)
        FROM coordination.conversation_turn t WHERE t.conversation_id = OLD.id AND t.status = 'open' AND NOT t.admitted;
    END IF;
    IF OLD.budget IS NOT NULL THEN
        DELETE FROM coordination.budget b WHERE b.id = 'conversation:' || OLD.id;
    END IF;
    RETURN NULL;
END $$;

-- As conversation_submit, for a message that interrupts, may be refused or names a budget. The outcome 'busy' comes with the oldest open turn.
CREATE FUNCTION coordination.conversation_submit_with(
    of_tenant text, of_type text, of_key text, of_message text, new_input text, input_hashes text[], new_labels text[], new_submission text,
    when_busy text, budget_usd bigint, budget_tokens bigint, budget_mode text, budget_strict boolean,
    OUT outcome text, OUT of_conversation uuid, OUT of_run uuid, OUT all_labels text, OUT open_turn integer, OUT to_cancel text)
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    open_run uuid;
    terms text := format('%s/%s/%s/%s', budget_usd, budget_tokens, budget_mode, budget_strict);
BEGIN
    PERFORM coordination.require_right('INSERT', 'conversation_turn');
    IF (when_busy IN ('queue', 'interrupt', 'refuse') AND (budget_mode IS NULL OR (budget_mode IN ('hold', 'fail', 'warn')
        AND budget_strict IS NOT NULL AND least(budget_usd, budget_tokens) >= 1
        AND greatest(budget_usd, budget_tokens) <= 1000000000000000))) IS NOT TRUE THEN
        RAISE invalid_parameter_value USING MESSAGE = 'The choice for a busy conversation or the budget is invalid.';
    END IF;

    BEGIN
        SELECT * INTO outcome, of_conversation, of_run, all_labels
        FROM coordination.conversation_append(of_tenant, of_type, of_key, of_message, new_input, input_hashes, new_labels, new_submission, NULL);
        IF outcome <> 'stored' THEN
            RETURN;
        -- A restore has lost the message after it was accepted, so the open turns may be later ones.
        ELSIF EXISTS (SELECT FROM coordination.conversation_tombstone d WHERE d.message = of_run) THEN
            when_busy := 'queue';
        END IF;
        IF when_busy = 'refuse' THEN
            SELECT t.number, t.run_id INTO open_turn, open_run FROM coordination.conversation_turn t
            WHERE t.conversation_id = of_conversation AND t.status = 'open' AND t.run_id <> of_run ORDER BY t.number LIMIT 1;
            IF FOUND THEN
                RAISE object_in_use;
            END IF;
        END IF;
    EXCEPTION WHEN object_in_use THEN
        -- The turn is rolled back, and the variables keep their values.
        outcome := 'busy';
        of_run := open_run;
        RETURN;
    END;

    IF when_busy = 'interrupt' THEN
        WITH marked AS (
            UPDATE coordination.conversation_turn t SET interrupted = TRUE
            WHERE t.conversation_id = of_conversation AND t.status = 'open' AND NOT t.interrupted AND t.run_id <> of_run RETURNING t.run_id)
        SELECT json_agg(marked.run_id) INTO to_cancel FROM marked;
    END IF;

    IF budget_mode IS NOT NULL THEN
        UPDATE coordination.conversation c SET budget = terms WHERE c.id = of_conversation AND c.budget IS DISTINCT FROM terms;
        IF FOUND THEN
            INSERT INTO coordination.budget AS b (id, mode, is_strict, limit_usd, limit_tokens,
                spent_usd, spent_tokens, reserved_usd, reserved_tokens, unknown_calls, revision, changed_at, changed_by)
            VALUES ('conversation:' || of_conversation, budget_mode, budget_strict, budget_usd, budget_tokens,
                0, 0, 0, 0, 0, (extract(epoch FROM clock_timestamp()) * 1000)::bigint, clock_timestamp(), 'a message')
            ON CONFLICT (id) DO UPDATE SET mode = excluded.mode, is_strict = excluded.is_strict, limit_usd = excluded.limit_usd,
                limit_tokens = excluded.limit_tokens, revision = b.revision + 1, changed_at = excluded.changed_at, changed_by = excluded.changed_by;
        END IF;
    END IF;
END $$;
