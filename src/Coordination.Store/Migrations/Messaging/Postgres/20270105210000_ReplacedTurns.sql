--- A turn keeps here what its edit or regeneration has dropped, until a host accepts or rejects it.
ALTER TABLE coordination.conversation_turn ADD COLUMN IF NOT EXISTS replaced text;
