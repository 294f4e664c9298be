"""Prints one sample for each string of the official clients' requests, each count of their usage, and each item."""

import json
from collections.abc import Iterator
from typing import Any, Literal, get_args, get_origin

import anthropic.types.beta as anthropic
import openai.types as openai
from openai.types import chat, responses
from pydantic import BaseModel
from typing_extensions import get_type_hints, is_typeddict


def members_of(kind: Any) -> dict[str, Any]:
    if isinstance(kind, type) and not get_origin(kind) and issubclass(kind, BaseModel):
        return {name: field.annotation for name, field in kind.model_fields.items()}
    return get_type_hints(kind) if is_typeddict(kind) else {}


def samples(kind: Any, leaf: object, seen: set[Any]) -> Iterator[Any]:
    """Yield a value for each place in the type that can have the leaf."""
    origin = getattr(get_origin(kind), "__name__", "")
    if kind is type(leaf) or kind is object:
        yield leaf
    elif members := members_of(kind):
        if kind not in seen:
            seen.add(kind)
            tag = {"type": get_args(members["type"])[0]} if get_origin(members.get("type")) is Literal else {}
            yield from (tag | {name: one} for name, inner in members.items() for one in samples(inner, leaf, seen))
    elif origin == "dict":
        yield from ({"any": one} for one in samples(get_args(kind)[1], leaf, seen))
    elif origin != "Literal":
        for inner in get_args(kind):
            yield from (
                [one] if origin in ("list", "Iterable", "Sequence") else one for one in samples(inner, leaf, seen)
            )


def items(kind: Any) -> Iterator[str]:
    if members := members_of(kind):
        types = get_args(members["type"])
        yield from get_args(members["name"]) if types == ("server_tool_use",) else types
    else:
        yield from (name for inner in get_args(kind) for name in items(inner))


REQUESTS = (
    chat.CompletionCreateParams,
    responses.ResponseCreateParams,
    openai.EmbeddingCreateParams,
    anthropic.MessageCreateParams,
)
USAGES = (openai.CompletionUsage, responses.ResponseUsage, anthropic.BetaUsage)
found = {
    "requests": [one for kind in REQUESTS for one in samples(kind, "TEXT", set())],
    "usages": [one for kind in USAGES for one in samples(kind, 7, set())],
    "items": [*items(responses.ResponseOutputItem), *items(anthropic.BetaContentBlock)],
}
print(json.dumps(found, separators=(",", ":")))
