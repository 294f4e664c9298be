"""The conversation whose turn a step is."""

from collections.abc import Callable, Iterable
from copy import deepcopy
from typing import Any, TypeVar

from ._json import Json, JsonObject, adapter, encode
from ._recorded import dump_for_reader, load_recorded
from ._scope import current_scope

T = TypeVar("T")

_LIMIT_OF_OLDER_GATEWAYS = 8 * 1024 * 1024


class Conversation:
    """What the earlier turns have left. This turn's changes are stored only if it completes."""

    def __init__(self, start: JsonObject) -> None:
        self.key: str = start["key"]
        self.turn: int = start["turn"]
        self.stored_bytes: int = start["storedBytes"] if "storedBytes" in start else _size_of(start["history"])
        """The size of the history that the earlier turns have left. This turn's changes do not count."""
        self.limit_bytes: int = start.get("limitBytes", _LIMIT_OF_OLDER_GATEWAYS)
        """The size above which the history is full. A turn that adds to it then fails before it calls a model."""
        self._items: list[Json] = list(start["history"])
        self._interrupted: dict[int, Json] = {one["index"]: one["input"] for one in start["interrupted"]}

    @property
    def history(self) -> list[Any]:
        """A copy of the items, in the JSON of your client or framework.

        A turn that has failed after an act, or was interrupted, appears as items with `role` and `content`.
        """
        return deepcopy(self._items)

    def append(self, *items: object) -> None:
        """Add items to the history. Call it in the agent's own code, not in a tool or an effect."""
        self._change(len(self._items), [_json_of(item) for item in items])

    def replace(self, items: Iterable[object]) -> None:
        """Replace the history, for example with the list that a framework returns, or with a summary."""
        new = [_json_of(item) for item in items]
        pairs = enumerate(zip(self._items, new, strict=False))
        common = next((index for index, (old, item) in pairs if old != item), min(len(self._items), len(new)))
        self._change(common, new[common:])

    def include_interrupted(self, text_of: Callable[[Any], str]) -> None:
        """Replace the placeholders of interrupted turns. Call it before you use the history.

        Args:
            text_of: Gets a turn's input as JSON, and returns the user's message as a model may see it.
        """
        if self._interrupted:
            texts = {index: text_of(turn_input) for index, turn_input in self._interrupted.items()}
            current_scope().notify("interrupted", texts=list(texts.values()))
            for index, text in texts.items():
                self._items[index] = self._items[index] | {"content": text}
            self._interrupted = {}

    async def state(self, kind: type[T]) -> T | None:
        """Return the conversation's state: one value of up to 32 KB as JSON. Tools may read and set it too."""
        value = await current_scope().immediate("state")
        return None if value is None else load_recorded(value, kind)

    def set_state(self, value: object) -> None:
        """Change the state. None clears it."""
        current_scope().notify("setState", value=dump_for_reader(value))

    def _change(self, keep: int, items: list[Json]) -> None:
        current_scope().notify("history", keep=keep if keep < len(self._items) else None, items=items)
        self._items[keep:] = items
        self._interrupted = {index: value for index, value in self._interrupted.items() if index < keep}


def _size_of(items: list[Json]) -> int:
    """An older gateway reports no size, and stores each text twice."""
    return sum(2 * len(encode(item)) for item in items)


def _json_of(item: object) -> Json:
    """Providers refuse the null members that their clients' Pydantic models would add."""
    return adapter(Any).dump_python(item, mode="json", by_alias=True, exclude_none=True)
