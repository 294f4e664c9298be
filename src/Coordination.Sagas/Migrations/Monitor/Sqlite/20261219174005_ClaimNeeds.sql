DROP VIEW coord_v1_claims;
CREATE VIEW coord_v1_claims AS SELECT run_id, step_id, attempt, compensating, agent_type, tenant, state, owner, epoch, crashes, expires_at, cancel_requested, created_at, claimed_at, needs_contract, needs_definition FROM step_claim;
