--- Whether the cost of a call is a lower bound (at-least) or approximate (about). It is null for an exact cost.
ALTER TABLE spend ADD COLUMN accuracy TEXT;
