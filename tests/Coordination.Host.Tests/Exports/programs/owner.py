"""The Python contracts from which the tests generate modules."""

from datetime import date, datetime
from decimal import Decimal
from enum import Enum, IntEnum
from typing import Annotated, Any, Literal
from uuid import UUID

from pydantic import BaseModel, ConfigDict, Field

from coordination import Context, agent, serve

HOSTILE = 'a """ \' */ </summary> \\ ${x} {y} \n\r\u2028\u0085\u202e é😀 \\'


class Color(Enum):
    RED = "red"
    ODD = 'dark "blue"'


class Level(IntEnum):
    LOW = 1
    HIGH = 2


class Cat(BaseModel):
    kind: Literal["cat"] = "cat"
    lives: int


class Dog(BaseModel):
    kind: Literal["dog"] = "dog"
    friend: "Pet | None"


Pet = Annotated[Cat | Dog, Field(discriminator="kind")]


class Guid(BaseModel):
    """It has the name of a .NET type. */ </summary>"""

    model_config = ConfigDict(extra="allow")
    guid: UUID


class Order(BaseModel):
    order_id: Annotated[str, Field(pattern=r"^o-\d+$", description=HOSTILE)]
    order: Guid
    at: datetime
    day: date
    price: Decimal
    pet: Pet
    pair: tuple[int, str]
    either: int | str | None
    scores: dict[str, list[Annotated[float, Field(ge=0)]]]
    keyword: Literal["a", ""] = Field(alias="class")
    count: Annotated[int, Field(gt=0, le=100)] = 3
    color: Color = Color.ODD
    level: Level = Level.LOW
    text: str = HOSTILE
    tags: list[str] = ["new"]
    since: date = date(2027, 1, 1)
    later: list[int] = Field(default_factory=list)
    anything: Any = None


@agent("shop.v1")
async def shop(order: Order, ctx: Context) -> Pet:
    return order.pet


@agent("untyped.v1")
async def untyped(given: Any, ctx: Context) -> Any:
    return given


print("The command does not show this line.")
serve([shop, untyped])
