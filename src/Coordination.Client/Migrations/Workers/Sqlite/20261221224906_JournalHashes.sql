CREATE VIEW effect_journal_hash AS SELECT run_id, seq, hash FROM effect_journal;
