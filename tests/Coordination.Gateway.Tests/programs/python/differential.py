"""Runs generated source text, either on the engine or with a context that only calls its functions."""

import asyncio
import collections
import contextlib
import dataclasses
import datetime
import decimal
import enum
import functools
import inspect
import itertools
import logging
import socket
import textwrap
import threading
import uuid
import zoneinfo
from collections.abc import Awaitable, Callable, Iterator
from contextvars import ContextVar
from typing import Any, NamedTuple

import httpx
from pydantic import BaseModel, Field, SecretStr, ValidationError, field_validator

from coordination import BallotChoice, Context, EffectFailure, PermanentFailure, agent, serve

TENANT = ContextVar("tenant", default="nobody")
HTTP = httpx.AsyncClient(trust_env=False)


class Declined(PermanentFailure):
    def __init__(self, reason: int) -> None:
        super().__init__(f"The card was declined for reason {reason}.")
        self.reason = reason
        self.code = reason  # type: ignore[assignment]


class SoldOut(LookupError):
    def __init__(self, *, seats: decimal.Decimal) -> None:
        super().__init__(f"Only {seats} seats are left.")
        self.reason = seats


class Order(BaseModel):
    tags: set[str]
    is_gift: bool = Field(default=False, alias="isGift")


class Even(BaseModel):
    number: int

    @field_validator("number")
    @classmethod
    def is_even(cls, number: int) -> int:
        if number % 2:
            raise ValueError("must be even")
        return number


class Colour(enum.Enum):
    RED = "red"


class Point(NamedTuple):
    x: int
    y: float


@dataclasses.dataclass(frozen=True)
class Receipt:
    number: uuid.UUID
    lines: tuple[Any, ...]


VALUES: list[object] = [
    None,
    Receipt(uuid.UUID(int=7), (decimal.Decimal("1.50"), Colour.RED)),
    {"plain": [1, 2.0, True, "ü\0"]},
    b"%PDF\xff\x00",
    (1, [2, (3,)]),
    {1: "one", (2, 3): frozenset({4})},
    Order(tags={"a"}, isGift=True),
    datetime.datetime(2027, 3, 28, 1, 30, tzinfo=zoneinfo.ZoneInfo("Europe/Berlin")),
    [datetime.date(2027, 1, 2), datetime.timedelta(microseconds=1), 2**70, float("inf")],
    Point(1, 2.5),
    collections.Counter("abb"),
    [collections.deque([1], maxlen=2), collections.defaultdict(list, a=[1])],
    {"$python": "os:system"},
    "",
]


def show(value: object) -> str:
    if not isinstance(value, Exception):
        return repr(value)
    return f"{type(value).__name__}: {value} {getattr(value, 'reason', None)!r}"


async def retry(call: Callable[[int], Awaitable[object]]) -> object:
    with contextlib.suppress(Declined):
        return await call(0)
    return await call(1)


async def settled(branch: Awaitable[object]) -> str:
    try:
        return show(await branch)
    except Exception as error:
        return show(error)


@contextlib.contextmanager
def tenant(name: str) -> Iterator[None]:
    token = TENANT.set(name)
    try:
        yield
    finally:
        TENANT.reset(token)


def answer_requests(listener: socket.socket) -> None:
    while True:
        with listener.accept()[0] as connection:
            status = b"404 Not Found" if b" /missing " in connection.recv(4096) else b"200 OK"
            connection.sendall(b"HTTP/1.1 %b\r\nConnection: close\r\nContent-Length: 0\r\n\r\n" % status)


LISTENER = socket.create_server(("127.0.0.1", 0))
threading.Thread(target=answer_requests, args=[LISTENER], daemon=True).start()
# A port that this program holds, and on which it does not listen.
DEAF = socket.socket()
DEAF.bind(("127.0.0.1", 0))
URL, DEAF_URL = (f"http://127.0.0.1:{one.getsockname()[1]}" for one in (LISTENER, DEAF))


class Target:
    """The outside world of one run. It acts once for each idempotency key."""

    def __init__(self) -> None:
        self.calls: list[str] = []
        self._keys: set[str] = set()

    async def act(self, key: str, name: str, n: int) -> object:
        if key not in self._keys:
            self._keys.add(key)
            self.calls.append(f"{name}@{TENANT.get()}")
        return VALUES[n % len(VALUES)]

    def look(self, n: int) -> object:
        return TENANT.get(), VALUES[n % len(VALUES)]

    async def decline(self, n: int) -> None:
        raise Declined(n)

    async def sell_out(self, n: int) -> None:
        raise SoldOut(seats=decimal.Decimal(n))

    async def send_then_log(self, name: str, n: int) -> None:
        (await HTTP.post(f"{URL}/sms")).raise_for_status()
        self.calls.append(name)
        (await HTTP.post(f"{URL}/missing" if n % 2 else DEAF_URL)).raise_for_status()

    async def in_threads(self, n: int) -> object:
        """The first thread waits for the result of the second."""
        ready = threading.Event()
        waiting = asyncio.ensure_future(asyncio.to_thread(ready.wait, 20))
        with contextlib.suppress(TimeoutError):
            await asyncio.wait_for(asyncio.shield(waiting), 0.001)
        ready.set()
        return await waiting, await asyncio.to_thread(self.look, n)


class Direct:
    """A context that only calls its functions."""

    def __init__(self) -> None:
        self._keys = map(str, itertools.count())
        self._children: set[str] = set()

    async def effect(self, name: str, kind: str, args: object, function: Callable[[str], Any], **options: Any) -> Any:
        return await function(next(self._keys))

    async def read(self, name: str, args: object, function: Callable[[], Any]) -> Any:
        result = function()
        return await result if inspect.isawaitable(result) else result

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(0)

    async def child(self, name: str, *call: object, **settings: object) -> str:
        """A second run has another output, which shows a repeat that the engine has dropped."""
        output = "again" if name in self._children else "done"
        self._children.add(name)
        return output

    async def vote(self, name: str, policy: str, question: str, options: list[str]) -> BallotChoice[str]:
        return BallotChoice(options[0], "DECIDED", uuid.UUID(int=0))

    async def start(self, *call: object, **settings: object) -> uuid.UUID:
        return uuid.UUID(int=0)

    async def kept(self, name: str, default: object) -> object:
        return default

    async def keep(self, name: str, value: object) -> None:
        pass

    def show(self, name: str, value: object) -> None:
        pass


class Trial(BaseModel):
    source: str
    ledger: str
    mode: str


class Outcome(BaseModel):
    results: list[str] | None = None
    calls: list[str] = []
    error: str | None = None


TARGETS: dict[str, Target] = collections.defaultdict(Target)
NAMES = {
    "functools": functools,
    "logging": logging,
    "EffectFailure": EffectFailure,
    "SecretStr": SecretStr,
    "ValidationError": ValidationError,
}


@agent("differential.v1")
async def differential(trial: Trial, ctx: Context) -> Outcome:
    if trial.mode == "calls":
        return Outcome(calls=TARGETS[trial.ledger].calls)
    names = globals() | NAMES
    exec("async def run(ctx, target, out):\n" + textwrap.indent(trial.source, "    "), names)
    out: list[str] = []
    if trial.mode == "durable":
        await names["run"](ctx, TARGETS[trial.ledger], out)
        return Outcome(results=out)
    target = Target()
    try:
        await names["run"](Direct(), target, out)
    except Exception as error:
        return Outcome(calls=target.calls, error=str(error))
    return Outcome(results=out, calls=target.calls)


@agent(
    "configured.v1",
    concurrency=3,
    definition="second",
    continues_from=["first"],
    retry_unknown=True,
    keep_model_answers=True,
    keep_prompts=True,
    wait_in_place=4,
    owner="billing",
    contact="billing@example.com",
    purpose="Pays.",
    tools={"pay": "keyed"},
    contained=True,
    unguarded=["search"],
)
async def configured(trial: Trial, ctx: Context) -> None:
    """Has every option of an agent."""


serve([differential, configured])
