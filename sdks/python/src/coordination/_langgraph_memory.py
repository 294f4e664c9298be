"""Keeps a graph's checkpoints for one execution, and moves the last ones from turn to turn."""

import re
from collections.abc import Iterable, Mapping
from copy import deepcopy
from typing import Any

from langchain_core.messages import BaseMessage, convert_to_messages, messages_from_dict
from langchain_core.runnables import RunnableConfig
from langgraph.checkpoint.base import empty_checkpoint
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.checkpoint.serde.jsonplus import JsonPlusSerializer

from . import _values
from ._json import Json, JsonObject, dump
from .errors import PermanentFailure

MESSAGES = "messages"

_UUID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")


class Memory:
    """Takes the place of the application's checkpointer, which a replay would find ahead of itself."""

    def __init__(self, thread: str) -> None:
        self.saver = InMemorySaver(serde=_Serializer())
        self._thread = thread

    async def load(self, history: list[JsonObject], state: JsonObject) -> None:
        """Write the values as a checkpoint, because reducers must not see them again."""
        graphs: dict[str, JsonObject] = _values.restore(state)
        if history:
            graphs.setdefault("", {})[MESSAGES] = [_message(item, index) for index, item in enumerate(history)]
        for namespace, values in graphs.items():
            checkpoint = empty_checkpoint()
            checkpoint["channel_values"] = values
            checkpoint["channel_versions"] = {name: self.saver.get_next_version(None, None) for name in values}
            config: RunnableConfig = {"configurable": {"thread_id": self._thread, "checkpoint_ns": namespace}}
            await self.saver.aput(config, checkpoint, {"source": "loop", "step": 0}, checkpoint["channel_versions"])

    async def dump(self, turn: int) -> tuple[list[Json], Json]:
        """Return the history, and the other values of the graph and of the subgraphs that keep theirs."""
        graphs: dict[str, JsonObject] = {}
        async for saved in self.saver.alist({"configurable": {"thread_id": self._thread}}):
            namespace, values = saved.config["configurable"]["checkpoint_ns"], saved.checkpoint["channel_values"]
            # The namespace of a subgraph that starts anew in each call has the id of its task.
            if ":" not in namespace and namespace not in graphs:
                graphs[namespace] = {name: values[name] for name in sorted(values) if not _is_internal(name)}
        messages = convert_to_messages(graphs.get("", {}).pop(MESSAGES, []))
        try:
            history, state = [one.model_dump(mode="json") for one in messages], _values.record(graphs)
        except _values.Unrecordable as error:
            raise PermanentFailure(f"The graph's state cannot be kept for the next turn: {error}.") from None
        ids = stable_ids([messages, graphs], f"turn-{turn}")
        return renamed(history, ids), renamed(state, ids)


def member_names(channels: Iterable[str]) -> list[str]:
    return [name for name in channels if not _is_internal(name)]


def updated(state: JsonObject, channels: Mapping[str, Any], updates: Iterable[object]) -> Json:
    """Return a stored state after these updates of the graph's values, without its messages."""
    graphs: dict[str, JsonObject] = _values.restore(state)
    values = graphs.setdefault("", {})
    for update in updates:
        for name, value in update.items() if isinstance(update, dict) else ():
            if name in channels and name != MESSAGES:
                # A reducer may change its arguments.
                channel = channels[name].from_checkpoint(values[name]) if name in values else deepcopy(channels[name])
                channel.update([deepcopy(value)])
                values[name] = channel.checkpoint()
    return _values.record(graphs)


def stable_ids(value: object, prefix: str) -> dict[str, str]:
    """Return replacements for the ids that LangGraph has drawn for messages, which differ in every execution."""
    found: list[Any] = [value]
    for one in found:
        found += one.values() if isinstance(one, dict) else one if isinstance(one, list | tuple) else ()
    drawn = dict.fromkeys(one.id for one in found if isinstance(one, BaseMessage) and _UUID.search(one.id or ""))
    return {str(old): f"{prefix}-{index}" for index, old in enumerate(drawn)}


def renamed(written: Json, ids: dict[str, str]) -> Json:
    if isinstance(written, dict):
        return {name: renamed(member, ids) for name, member in written.items()}
    if isinstance(written, list):
        return [renamed(item, ids) for item in written]
    return ids.get(written, written) if isinstance(written, str) else written


def output_of(values: object) -> Json:
    return renamed(dump(values), stable_ids(values, "message"))


def _message(item: JsonObject, index: int) -> BaseMessage:
    """The host writes what a failed turn has left as a role with a text."""
    if "type" in item:
        return messages_from_dict([{"type": item["type"], "data": item}])[0]
    return convert_to_messages([item | {"id": f"history-{index}"}])[0]


def _is_internal(channel: str) -> bool:
    return channel.startswith("__") or ":" in channel


class _Serializer(JsonPlusSerializer):
    """A graph that has run without a checkpointer may have values that none can write."""

    def __init__(self) -> None:
        super().__init__()
        self._kept: list[object] = []

    def dumps_typed(self, obj: Any) -> tuple[str, bytes]:
        try:
            return super().dumps_typed(obj)
        except TypeError:
            self._kept.append(obj)
            return "kept", b"%d" % (len(self._kept) - 1)

    def loads_typed(self, data: tuple[str, bytes]) -> Any:
        return self._kept[int(data[1])] if data[0] == "kept" else super().loads_typed(data)
