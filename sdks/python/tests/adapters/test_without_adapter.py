"""`ctx.tool` is safe without an adapter, and a ported application still runs without a worker."""

import asyncio
import json
import random
import subprocess
import sys
import threading
import time
from collections import defaultdict, deque
from dataclasses import dataclass, field
from datetime import date

import agents
import pytest
from openai import AsyncOpenAI, OpenAI
from provider import Provider
from pydantic import BaseModel

import coordination
from coordination import Context, CoordinationError, Fact, PermanentFailure, TransientFailure, _state, agent
from coordination._json import encode
from coordination.adapters import Prompt
from coordination.testing import RunFailed, TestHost, ToolCall

pytestmark = pytest.mark.usefixtures("tool")

GO = Prompt(prompt="Go.")


@dataclass
class Cart:
    items: list = field(default_factory=list)
    held: object = None


def shop_with(function, effect_class, make=Cart, **options):
    @agent("shop.v1")
    async def shop(given: Prompt, ctx: Context) -> list:
        agents.set_tracing_disabled(True)
        model = agents.OpenAIResponsesModel("m", AsyncOpenAI(**ctx.model("openai")))
        clerk = agents.Agent(
            "clerk", model=model, tools=[agents.function_tool(ctx.tool(function, effect_class, **options))]
        )
        cart = make()
        await agents.Runner.run(clerk, given.prompt, context=cart)
        await ctx.sleep(3600)
        return cart.items

    return shop


def output_of(served, *calls, **options):
    with TestHost([served], models={"openai": [*calls, "Done."]}, **options) as host:
        return host.run_to_end(host.submit(served, GO))


def adding(*items):
    return [ToolCall("add", {"item": item}) for item in items]


async def add(run: agents.RunContextWrapper[Cart], item: str) -> str:
    run.context.items.append(item)
    await asyncio.sleep(0.01)
    return "Added."


def test_a_replay_has_what_parallel_tools_have_changed_in_the_context():
    shop = shop_with(add, "idempotent")

    assert output_of(shop, adding("tea", "tea", "jam"), suspend_at_every_call=True) == ["tea", "tea", "jam"]


def test_a_retry_begins_with_the_context_of_the_first_try_and_a_certain_failure_keeps_its_change():
    errors = [PermanentFailure("Sold out."), TransientFailure("Busy.")]

    async def add(run: agents.RunContextWrapper[Cart], item: str) -> str:
        run.context.items.append(item)
        raise errors.pop()

    assert output_of(shop_with(add, "idempotent"), *adding("tea")) == ["tea"]


def test_a_replay_does_not_put_back_a_list_that_outlives_the_execution():
    everyones = []

    async def add(run: agents.RunContextWrapper[Cart], item: str) -> str:
        run.context.held.append(item)
        return "Added."

    shop = shop_with(add, "idempotent", lambda: Cart(held=everyones))
    with TestHost([shop], models={"openai": [*adding("tea"), "Done.", *adding("jam"), "Done."]}) as host:
        first = host.submit(shop, GO)
        host.questions(first)
        host.run_to_end(host.submit(shop, GO))
        host.run_to_end(first)

    assert everyones == ["tea", "jam"]


def test_a_change_that_cannot_be_recorded_stops_the_step():
    async def add(run: agents.RunContextWrapper[Cart], item: str) -> str:
        run.context.held = threading.Lock()
        return "Added."

    with pytest.raises(RunFailed, match=r"'add' has changed its framework's context.*a lock cannot be recorded"):
        output_of(shop_with(add, "idempotent"), *adding("tea"))


def test_a_tool_that_could_act_twice_needs_a_scope_before_the_model_is_paid():
    with TestHost([shop := shop_with(add, "irreversible")], models={"openai": []}) as host:
        with pytest.raises(RunFailed, match=r"'add'.*scope"):
            host.run_to_end(host.submit(shop, GO))

        assert host.model_requests("openai") == []


class Node(BaseModel):
    value: object = None
    other: object = None


class Plain:
    __slots__ = ("__dict__", "value")

    def __init__(self):
        self.value = None


def shape(value, seen):
    """Describe the data with its classes, its order, and the objects that occur twice."""
    if isinstance(value, tuple):
        return [shape(item, seen) for item in value]
    if (members := _state._members_of(value)) is None or isinstance(value, set):
        return value
    if id(value) in seen:
        return f"again {seen[id(value)]}"
    seen[id(value)] = len(seen)
    pairs = members.items() if isinstance(members, dict) else enumerate(members)
    return type(value), [(key, shape(member, seen)) for key, member in pairs]


def change(root, chance):
    found = [root]
    for one in found:
        members = _state._members_of(one)
        inner = members.values() if isinstance(members, dict) else members
        found += [m for m in inner if _state.is_data(m) and not isinstance(m, set) and all(m is not f for f in found)]
    target = chance.choice([one for one in found if not isinstance(one, tuple)])
    makers = [list, dict, deque, Node, Plain, Cart, lambda: defaultdict(list), lambda: {1, 2}, lambda: ([], 1.5)]
    value = chance.choice([chance.choice(makers)(), chance.choice(found), chance.random(), date(2027, 1, 5), b"x"])
    if isinstance(target, dict):
        target.pop(chance.choice([1, "a"]), None) if chance.random() < 0.3 else target.update({chance.random(): value})
    elif isinstance(target, list | deque):
        target.pop() if target and chance.random() < 0.3 else target.insert(chance.randint(0, len(target)), value)
    else:
        setattr(target, "held" if isinstance(target, Cart) else "value", value)


@pytest.mark.parametrize("seed", range(5))
def test_any_changes_of_any_objects_are_restored_with_their_shared_references(seed):
    chance = random.Random(seed)
    for _ in range(60):
        live, replayed = Cart(), Cart()
        first = _state.Snapshot([live])
        for _ in range(6):
            before = _state.Snapshot([live])
            for _ in range(3):
                change(live, chance)
            _state.apply(json.loads(encode(before.changes())), [replayed])
            assert shape(replayed, {}) == shape(live, {})

        _state.apply(json.loads(encode(first.whole())), [next_turn := Cart()])
        assert shape(next_turn, {}) == shape(live, {})


def test_the_generator_of_an_effect_is_run_to_its_end():
    sent = []

    async def send(key):
        yield "Sending."
        sent.append(key)
        yield "Sent."

    @agent("mailer.v1")
    async def mailer(given: Prompt, ctx: Context) -> list:
        return await ctx.effect("mail", "irreversible", {}, send)

    assert (output_of(mailer), len(sent)) == (["Sending.", "Sent."], 1)


def test_a_result_that_the_connection_cannot_carry_does_not_repeat_its_call():
    calls = []

    @agent("exporter.v1")
    async def exporter(given: Prompt, ctx: Context) -> None:
        await ctx.effect("export", "keyed", {}, lambda key: calls.append(key) or "x" * 70_000_000)

    with pytest.raises(RunFailed, match="was done, but its result was not kept"):
        output_of(exporter)
    assert len(calls) == 1


def test_a_time_limit_refuses_a_thread_job_that_it_could_not_end():
    @agent("parser.v1")
    async def parser(given: Prompt, ctx: Context) -> None:
        async with ctx.timeout("parse", 1):
            await asyncio.to_thread(time.sleep, 0)

    with pytest.raises(RunFailed, match=r"cannot end the thread job at test_without_adapter\.py:\d+.*ctx\.read"):
        output_of(parser)


def test_only_a_timer_that_limits_a_question_fails_the_step_and_its_place_is_named():
    @agent("asker.v1")
    async def asker(given: Prompt, ctx: Context) -> None:
        asyncio.get_running_loop().call_later(2, print)
        await ctx.sleep(3600)
        await asyncio.wait_for(ctx.ask("approve", "Go on?", bool), 60)

    with pytest.raises(RunFailed, match=r"ctx\.ask .* started at test_without_adapter\.py:\d+"):
        output_of(asker)


def test_a_synchronous_client_is_told_which_one_to_use():
    with pytest.raises(TypeError, match="Use AsyncOpenAI"):
        OpenAI(**coordination.model("openai"))


@coordination.tool("keyed", scope=["order"])
def charge_card(order: int, idempotency_key: str) -> str:
    return idempotency_key


def test_outside_a_worker_a_tool_is_called_with_a_fresh_key():
    assert asyncio.run(charge_card(7)) != asyncio.run(charge_card(7))


@pytest.mark.parametrize(
    "protection", [{"approval": lambda item: False}, {"tier": "high"}, {"requires": Fact("order")}, {"once_per": 60}]
)
def test_outside_a_worker_a_protected_tool_refuses(protection):
    calls = []
    protected = coordination.tool(lambda item: calls.append(item), name="protected", scope=["item"], **protection)

    with pytest.raises(CoordinationError, match="only a worker can enforce"):
        asyncio.run(protected("tea"))
    assert calls == []


@pytest.mark.parametrize("streams", [False, True])
def test_outside_a_worker_a_model_calls_its_provider(streams, monkeypatch):
    async def ask():
        client = AsyncOpenAI(**coordination.model("openai"))
        answer = await client.chat.completions.create(model="m", messages=[], stream=streams)
        return [part.choices[0].delta async for part in answer][0] if streams else answer.choices[0].message  # noqa: RUF015

    with Provider(lambda _: "Hello.") as provider:
        monkeypatch.setenv("OPENAI_BASE_URL", provider.url)
        monkeypatch.setenv("OPENAI_API_KEY", "own")

        assert (asyncio.run(ask()).content, provider.headers[0]["authorization"]) == ("Hello.", "Bearer own")


def test_in_a_worker_and_in_its_child_a_call_without_a_step_is_an_error():
    child = "import asyncio, coordination; asyncio.run(coordination.tool(lambda: 1, name='one')())"
    with TestHost([shop_with(add, "pure")]):
        with pytest.raises(CoordinationError, match="outside its step"):
            asyncio.run(charge_card(7))

        assert (
            "outside its step" in subprocess.run([sys.executable, "-c", child], capture_output=True, text=True).stderr
        )
    assert subprocess.run([sys.executable, "-c", child]).returncode == 0


def test_the_type_checker_accepts_a_literal_as_the_type_of_an_answer():
    program = """
from typing import Literal
from coordination import Context

async def choose(ctx: Context) -> None:
    await ctx.ask("size", "Which size?", Literal["small", "large"])
    await ctx.ask("note", "Any note?", str | None)
"""
    checked = subprocess.run(
        [sys.executable, "-m", "mypy", "--strict", "--config-file=", "-c", program], capture_output=True
    )

    assert checked.returncode == 0, checked.stdout
