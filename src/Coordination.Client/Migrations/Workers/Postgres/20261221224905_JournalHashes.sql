--- A worker chains each journal record to the previous one, which may belong to another team. This view shows it only
--- the hashes.
CREATE VIEW coordination.effect_journal_hash AS SELECT run_id, seq, hash FROM coordination.effect_journal;
