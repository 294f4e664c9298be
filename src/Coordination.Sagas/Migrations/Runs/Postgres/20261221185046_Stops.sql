ALTER TABLE coordination.run ADD stood_until timestamp with time zone;
