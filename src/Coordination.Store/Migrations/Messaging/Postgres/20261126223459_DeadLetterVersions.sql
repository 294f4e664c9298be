DROP INDEX coordination.ix_dead_letter_direction_endpoint_message_id;

ALTER TABLE coordination.redelivery ADD failures text;

ALTER TABLE coordination.outbox ADD failures text;

ALTER TABLE coordination.dead_letter ADD failures text;

ALTER TABLE coordination.dead_letter ADD replaced_by bigint;

ALTER TABLE coordination.dead_letter ADD replaces bigint;

ALTER TABLE coordination.dead_letter ADD settled_at timestamp with time zone;

ALTER TABLE coordination.dead_letter ADD settled_because text;

ALTER TABLE coordination.dead_letter ADD settled_by text;

ALTER TABLE coordination.dead_letter ADD state text NOT NULL DEFAULT 'open';

CREATE UNIQUE INDEX ix_dead_letter_direction_endpoint_message_id ON coordination.dead_letter (direction, endpoint, message_id) WHERE state = 'open';

CREATE INDEX ix_dead_letter_message_id ON coordination.dead_letter (message_id);

CREATE INDEX ix_dead_letter_open ON coordination.dead_letter (id) WHERE state = 'open';

CREATE INDEX ix_dead_letter_settled_at ON coordination.dead_letter (settled_at) WHERE settled_at IS NOT NULL;
