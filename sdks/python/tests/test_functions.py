"""The function of an effect, a read or a tool runs as if the agent had called it in place."""

import asyncio
import contextlib
import functools
import inspect
import sys
import threading
from contextvars import ContextVar
from typing import Any

import pytest
from agents import RunContextWrapper
from scripted_gateway import ScriptedGateway, play

from coordination import Context, _effects, agent

TENANT = ContextVar("tenant", default="nobody")


async def tenant(*_: object) -> str:
    return TENANT.get()


def plain_tenant() -> str:
    return TENANT.get()


async def outcome_of_call(gateway: ScriptedGateway, **call: Any) -> Any:
    requests = await gateway.call(1, **call)
    [ended] = requests or (await gateway.read())["requests"]
    return ended


def outcome_of(code: Any, start: dict[str, Any] | None = None, **call: Any) -> Any:
    """Run an agent up to its first request, call that request's function, and return how the function ends."""
    outcomes = []

    @agent("a.v1")
    async def calling(_: None, ctx: Context) -> None:
        await code(ctx)

    async def script(gateway: ScriptedGateway) -> None:
        [request] = await gateway.start(**(start or {}))
        outcomes.append(await outcome_of_call(gateway, **call) | {"args": request["args"]})

    play(calling, script)
    return outcomes[0]


@pytest.mark.parametrize(
    "call",
    [
        lambda ctx: ctx.effect("write", "keyed", None, tenant),
        lambda ctx: ctx.read("lookup", None, tenant),
        lambda ctx: ctx.tool(tenant, "pure")(),
        lambda ctx: ctx.tool(plain_tenant, "pure")(),
    ],
)
def test_it_sees_the_context_variables_that_its_caller_had(call: Any) -> None:
    async def code(ctx: Context) -> None:
        TENANT.set("acme")
        pending = asyncio.ensure_future(call(ctx))
        TENANT.set("another")
        await pending

    assert outcome_of(code)["value"] == "acme"


def test_its_own_requests_do_not_follow_those_of_its_caller() -> None:
    @agent("a.v1")
    async def nesting(_: None, ctx: Context) -> None:
        await ctx.read("first", None, tenant)
        await ctx.read("outer", None, lambda: ctx.read("inner", None, tenant))

    async def script(gateway: ScriptedGateway) -> None:
        await gateway.start()
        assert (await gateway.deliver(1))[0]["after"] == 1
        assert (await gateway.call(2))[0]["after"] == 0

    play(nesting, script)


def test_a_time_limit_ends_its_wait_for_a_thread() -> None:
    released = threading.Event()

    async def wait_with_timeout() -> str:
        try:
            await asyncio.wait_for(asyncio.to_thread(released.wait, 20), 0.01)
        except TimeoutError:
            return "gave up"
        return "waited"

    async def code(ctx: Context) -> None:
        try:
            await ctx.read("slow", None, wait_with_timeout)
        finally:
            released.set()

    assert outcome_of(code)["value"] == "gave up"


def test_one_of_its_threads_can_wait_for_a_later_one() -> None:
    produced = threading.Event()

    async def pipeline() -> bool:
        consumer = asyncio.ensure_future(asyncio.to_thread(produced.wait, 2))
        await asyncio.sleep(0)
        await asyncio.to_thread(int)
        produced.set()
        return await consumer

    assert outcome_of(lambda ctx: ctx.read("pipeline", None, pipeline))["value"] is True


def test_its_exit_fails_only_the_call() -> None:
    async def parse() -> None:
        sys.exit(2)

    error = outcome_of(lambda ctx: ctx.read("parse", None, parse))["error"]

    assert (error["kind"], error["message"]) == ("unknown", "The code has called sys.exit(2).")


async def survive_exit() -> str:
    asyncio.get_running_loop().call_soon(sys.exit, 2)
    with contextlib.suppress(BaseException):
        await asyncio.Event().wait()
    return "paid"


def test_its_result_counts_if_it_returns_after_one_of_its_callbacks_has_exited() -> None:
    assert outcome_of(lambda ctx: ctx.effect("pay", "keyed", None, lambda key: survive_exit()))["value"] == "paid"


def test_an_exit_ends_the_step_before_its_effect_although_the_agent_catches_everything() -> None:
    @agent("a.v1")
    async def paying(_: None, ctx: Context) -> None:
        await survive_exit()
        await ctx.effect("pay", "irreversible", None, tenant)

    async def script(gateway: ScriptedGateway) -> None:
        assert "sys.exit(2)" in (await gateway.start())[0]["error"]["message"]

    play(paying, script)


def test_one_that_blocks_the_event_loop_is_named_in_the_log(
    monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr(_effects, "_BLOCKING_SECONDS", -1)

    assert outcome_of(lambda ctx: ctx.read("lookup", None, plain_tenant))["value"] == "nobody"
    assert "'lookup' has blocked" in caplog.text


def test_a_partial_of_a_plain_function_is_a_tool_that_hides_its_bound_arguments() -> None:
    def refund(bank: str, order: int, idempotency_key: str, *, fee: int) -> list[object]:
        """Refund an order."""
        return [bank, order, idempotency_key, fee, threading.current_thread() is threading.main_thread()]

    async def code(ctx: Context) -> None:
        tool = ctx.tool(functools.partial(refund, "acme", fee=3), "keyed")
        assert (tool.__name__, tool.__doc__) == ("refund", "Refund an order.")
        assert list(inspect.signature(tool).parameters) == ["order"]
        await tool(7)

    ended = outcome_of(code)

    assert (ended["args"], ended["value"]) == ({"order": 7}, ["acme", 7, "k", 3, False])


@pytest.mark.parametrize(("run", "recorded"), [(None, {"run": None}), (RunContextWrapper(object()), {})])
def test_under_the_defaults_06_an_injected_argument_is_recorded_if_it_is_json(run: Any, recorded: Any) -> None:
    async def lookup(run: RunContextWrapper[object] | None) -> bool:
        return run is None

    ended = outcome_of(lambda ctx: ctx.tool(lookup, "pure")(run), {"defaults": "0.6"})

    assert (ended["args"], ended["value"]) == (recorded, run is None)


def test_an_aborted_tool_ends_only_with_its_thread() -> None:
    released = threading.Event()

    def send() -> str:
        released.wait(5)
        return "sent"

    @agent("a.v1")
    async def sending(_: None, ctx: Context) -> None:
        await ctx.tool(send)()

    async def script(gateway: ScriptedGateway) -> None:
        await gateway.start()
        assert await gateway.call(1) == []
        gateway.send(type="abort", scope=2)
        # The worker handles messages in order, so it has seen the abort when it refuses this call.
        assert (await gateway.call(9, scope=3))[0]["error"]["kind"] == "notStarted"
        released.set()
        assert (await gateway.read())["requests"][0]["value"] == "sent"

    play(sending, script)
