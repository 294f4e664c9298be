--- Adds the budgets that cover a run, and links the existing child runs and ballots to their runs.
ALTER TABLE run ADD COLUMN budgets TEXT;
INSERT INTO run_chain (run_id, origin_run_id, chain_id, kind, requester, streak, at)
SELECT c.run_id, c.parent_run_id, c.root_run_id, 'child', COALESCE(root.requester, r.requester), 0, r.accepted_at
FROM run_child c JOIN run r ON r.run_id = c.run_id LEFT JOIN run root ON root.run_id = c.root_run_id WHERE TRUE ON CONFLICT DO NOTHING;
INSERT INTO run_chain (run_id, origin_run_id, chain_id, kind, requester, streak, at)
SELECT upper(h.data ->> 'ballot'), r.run_id, COALESCE(c.chain_id, r.run_id), 'ballot', COALESCE(c.requester, r.requester), 0, h.at
FROM run_history h JOIN run r ON r.run_id = h.run_id LEFT JOIN run_chain c ON c.run_id = r.run_id
WHERE h.type = 'ballot-opened' ON CONFLICT DO NOTHING;
