"""What an agent takes and returns."""

import json
from dataclasses import dataclass, field
from os import PathLike
from pathlib import Path
from typing import Any, Generic, TypeVar, overload

from pydantic import BaseModel, ConfigDict
from pydantic.alias_generators import to_camel

from ._json import JsonObject

In = TypeVar("In")
Out = TypeVar("Out")


class Model(BaseModel):
    """A Pydantic model whose JSON names are in camel case, like those of a .NET contract."""

    model_config = ConfigDict(alias_generator=to_camel, populate_by_name=True)


@dataclass(frozen=True)
class Contract(Generic[In, Out]):
    """A name such as `support.v1`, with the types of the input and the output.

    An agent announces the schemas that are given here. Without them, it announces those of its types.
    `agent_type` is needed only if the name is not that type with a version.
    """

    name: str
    input: type[In]
    output: type[Out]
    agent_type: str | None = field(default=None, kw_only=True)
    input_schema: JsonObject | None = field(default=None, kw_only=True, repr=False, compare=False)
    output_schema: JsonObject | None = field(default=None, kw_only=True, repr=False, compare=False)


@overload
def contract(path: str | PathLike[str]) -> Contract[Any, Any]: ...
@overload
def contract(path: str | PathLike[str], input: type[In], output: type[Out]) -> Contract[In, Out]: ...
def contract(path: str | PathLike[str], input: Any = Any, output: Any = Any) -> Contract[Any, Any]:
    """Read a file that `coordination contracts export` has written."""
    try:
        content = json.loads(Path(path).read_bytes())
    except json.JSONDecodeError as error:
        raise json.JSONDecodeError(f"{path} is not valid JSON. {error.msg}", error.doc, error.pos) from None
    except UnicodeDecodeError as error:
        raise ValueError(f"{path} is not valid JSON. {error}") from None
    match content:
        case {"name": str(name), "input": input_schema, "output": output_schema}:
            agent_type = content.get("agentType")
            if not isinstance(agent_type, str | None):
                raise ValueError(f"{path} is not a contract. Its agentType must be a string.")
            return Contract(
                name, input, output, agent_type=agent_type, input_schema=input_schema, output_schema=output_schema
            )
    raise ValueError(f"{path} is not a contract. Expected a JSON object with the members name, input and output.")
