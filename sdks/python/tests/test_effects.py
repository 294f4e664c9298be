import asyncio
from typing import Any

import httpx
import pytest
from scripted_gateway import ScriptedGateway, play

from coordination import Context, EffectFailure, Model, PermanentFailure, TransientFailure, agent
from coordination._failures import to_wire


class Receipt(Model):
    paid_cents: int


def test_an_effect_returns_what_the_gateway_delivers_and_starts_no_call_too_late() -> None:
    keys = []

    async def pay(key: str) -> Receipt:
        keys.append(key)
        return Receipt(paid_cents=1)

    @agent("a.v1")
    async def paying(bill: dict[str, int], ctx: Context) -> int:
        return int((await ctx.effect("pay", "keyed", bill["cents"], pay, timeout=2)).paid_cents)

    async def script(gateway: ScriptedGateway) -> None:
        [effect] = await gateway.start({"cents": 5})
        assert (effect["tool"], effect["args"]) == ({"name": "pay", "class": "keyed", "timeoutMs": 2000}, {"value": 5})
        assert (await gateway.call(1, notAfter=1))[0]["error"]["kind"] == "notStarted"
        assert (await gateway.call(1, scope=3))[0]["value"] == {"paidCents": 1}
        assert (await gateway.deliver(1, value={"paidCents": 5}))[0]["value"] == 5

    play(paying, script)
    assert keys == ["k"]


def test_an_aborted_call_ends_with_its_return() -> None:
    @agent("a.v1")
    async def reading(_: None, ctx: Context) -> None:
        await ctx.read("slow", None, asyncio.Event().wait)

    async def script(gateway: ScriptedGateway) -> None:
        await gateway.start()
        assert await gateway.call(1) == []
        gateway.send(type="abort", scope=2)
        assert (await gateway.read())["requests"][0]["error"]["kind"] == "cancelled"

    play(reading, script)


def test_an_uncaught_failure_goes_back_by_its_reference_even_from_a_task_group() -> None:
    @agent("a.v1")
    async def grouped(_: None, ctx: Context) -> None:
        async with asyncio.TaskGroup() as group:
            group.create_task(ctx.read("lookup", None, asyncio.Event().wait))

    async def script(gateway: ScriptedGateway) -> None:
        await gateway.start()
        [ended] = await gateway.deliver(1, error={"ref": 7, "kind": "effect", "message": "Down."})
        assert ended["error"]["ref"] == 7
        assert ended["error"]["traceback"].splitlines()[1].endswith("in grouped")

    play(grouped, script)


@pytest.mark.parametrize(
    ("input", "output", "error"),
    [
        ({"paidCents": "secret"}, None, {"kind": "input"}),
        ({"paidCents": 1}, "secret", {"kind": "permanent", "code": "CONTRACT_INVALID"}),
        ({"paidCents": 1}, float("nan"), {"type": "ValueError"}),
    ],
)
def test_a_value_that_does_not_fit_fails_the_step_without_being_quoted(input: Any, output: Any, error: Any) -> None:
    @agent("a.v1")
    async def typed(receipt: Receipt, ctx: Context) -> float:
        return output  # type: ignore[no-any-return]

    async def script(gateway: ScriptedGateway) -> None:
        [ended] = await gateway.start(input)
        assert ended["error"].items() >= error.items()
        assert "secret" not in str(ended)

    play(typed, script)


def caused(error: Exception, cause: Exception) -> Exception:
    error.__cause__ = cause
    return error


def busy() -> Exception:
    response = httpx.Response(429, headers={"Retry-After": "3"})
    return httpx.HTTPStatusError("", request=httpx.Request("GET", "/"), response=response)


def delivered() -> Exception:
    failure = EffectFailure("Down.")
    failure.ref = 1
    return failure


@pytest.mark.parametrize(
    ("error", "facts"),
    [
        (busy(), {"kind": "status", "status": 429, "retryAfterMs": 3000}),
        (caused(RuntimeError(), httpx.ConnectTimeout("")), {"kind": "connect"}),
        (httpx.ReadTimeout(""), {"kind": "timeout"}),
        (ConnectionResetError(), {"kind": "broken"}),
        (ExceptionGroup("", [ConnectionRefusedError()]), {"kind": "unknown"}),
        (TransientFailure("Later.", retry_after=2), {"kind": "transient", "retryAfterMs": 2000}),
        (caused(PermanentFailure("No.", "NO"), delivered()), {"kind": "permanent", "code": "NO"}),
        (caused(RuntimeError(), delivered()), {"kind": "unknown", "ref": 1}),
    ],
)
def test_an_exception_becomes_facts(error: Exception, facts: dict[str, Any]) -> None:
    assert {
        name: fact for name, fact in to_wire(error).items() if name not in ("type", "message", "traceback")
    } == facts
