--- After an idle hour the outbox is empty, and vacuum would truncate it. Statements that are planned then scan the
--- whole table, and would keep doing so for each batch of the next burst.
ALTER TABLE coordination.outbox SET (vacuum_truncate = off);
