--- Adds the budgets that cover a run, and links the existing child runs and ballots to their runs.
SELECT set_config('lock_timeout', '5s', TRUE);
ALTER TABLE coordination.run ADD COLUMN IF NOT EXISTS budgets text;

--- commit
INSERT INTO coordination.run_chain (run_id, origin_run_id, chain_id, kind, requester, streak, at)
SELECT c.run_id, c.parent_run_id, c.root_run_id, 'child', COALESCE(root.requester, r.requester), 0, r.accepted_at
FROM coordination.run_child c JOIN coordination.run r ON r.run_id = c.run_id LEFT JOIN coordination.run root ON root.run_id = c.root_run_id WHERE TRUE ON CONFLICT DO NOTHING;
INSERT INTO coordination.run_chain (run_id, origin_run_id, chain_id, kind, requester, streak, at)
SELECT CAST(h.data::json ->> 'ballot' AS uuid), r.run_id, COALESCE(c.chain_id, r.run_id), 'ballot', COALESCE(c.requester, r.requester), 0, h.at
FROM coordination.run_history h JOIN coordination.run r ON r.run_id = h.run_id LEFT JOIN coordination.run_chain c ON c.run_id = r.run_id
WHERE h.type = 'ballot-opened' ON CONFLICT DO NOTHING;

--- commit
