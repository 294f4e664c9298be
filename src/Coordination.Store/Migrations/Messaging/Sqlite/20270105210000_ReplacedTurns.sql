--- A turn keeps here what its edit or regeneration has dropped, until a host accepts or rejects it.
ALTER TABLE conversation_turn ADD COLUMN replaced TEXT;
