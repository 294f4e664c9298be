ALTER TABLE coordination.run ADD parent_call text;

ALTER TABLE coordination.run ADD parent_run_id uuid;

ALTER TABLE coordination.run ADD parent_step_id text;

CREATE TABLE coordination.run_child (
    run_id uuid NOT NULL,
    parent_run_id uuid NOT NULL,
    root_run_id uuid NOT NULL,
    depth integer NOT NULL,
    CONSTRAINT pk_run_child PRIMARY KEY (run_id)
);

CREATE INDEX ix_run_child_parent_run_id ON coordination.run_child (parent_run_id);

CREATE INDEX ix_run_child_root_run_id ON coordination.run_child (root_run_id);

CREATE VIEW coordination.coord_v1_children AS
SELECT c.run_id, c.parent_run_id, r.parent_step_id, r.parent_call AS call, c.root_run_id, c.depth, r.tenant, r.name, lower(r.status) AS status,
       r.accepted_at, r.ended_at
FROM coordination.run_child c JOIN coordination.run r ON r.run_id = c.run_id;
