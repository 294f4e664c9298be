--- A vote changes neither status nor opened_at, so its update stays within its page.
CREATE INDEX ix_ballot_undecided ON coordination.ballot (opened_at, ballot_id) WHERE status <> 'Decided';
