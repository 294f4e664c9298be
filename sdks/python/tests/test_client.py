import asyncio
import json
import subprocess
import sys
import traceback
from datetime import timedelta
from pathlib import Path
from typing import Any

import httpx
import pytest
from scripted_gateway import RUN_ID

from coordination import Budget, Calls, Contract, Model, Retry
from coordination.client import ApiError, Client, RunFailed

NOW = "2027-01-01T12:00:00.1234567+00:00"


class Order(Model):
    order_id: int


SHOP = Contract("shop.v1", Order, Order)


def scripted(*answers: httpx.Response | Exception) -> tuple[Client, list[httpx.Request]]:
    requests: list[httpx.Request] = []

    def answer(request: httpx.Request) -> httpx.Response:
        requests.append(request)
        if isinstance(next := answers[len(requests) - 1], Exception):
            raise next
        return next

    return Client("http://127.0.0.1:1", "secret", transport=httpx.MockTransport(answer)), requests


def state(status: str, **more: Any) -> httpx.Response:
    return httpx.Response(200, json={"id": RUN_ID, "agent": "shop", "status": status, "acceptedAt": NOW, **more})


def test_a_contract_with_its_own_name_is_sent_to_its_agent_type() -> None:
    client, requests = scripted(state("running"))

    asyncio.run(client.start(Contract("sales.order.v2", Order, Order, agent_type="shop"), Order(order_id=7)))

    assert requests[0].url.path == "/api/v1/agents/shop/runs"


def test_an_undecided_submission_is_repeated_with_its_key() -> None:
    undecided = httpx.Response(503, json={"code": "UNDECIDED", "detail": ""}, headers={"Retry-After": "0"})
    client, requests = scripted(undecided, state("running"), state("completed", endedAt=NOW, output={"orderId": 8}))

    run = asyncio.run(client.start(SHOP, Order(order_id=7)))

    assert asyncio.run(run.result()) == Order(order_id=8)
    assert requests[0].headers["Idempotency-Key"] == requests[1].headers["Idempotency-Key"]
    assert requests[1].url.path == "/api/v1/agents/shop/runs"
    assert json.loads(requests[1].content) == {"input": {"orderId": 7}}


def test_a_refusal_is_raised_with_its_code_and_a_key_stays_one_segment() -> None:
    client, requests = scripted(httpx.Response(429, json={"code": "BACKLOG", "detail": "Full."}))

    with pytest.raises(ApiError, match="BACKLOG: Full"):
        asyncio.run(client.turn("shop", "a/../b?", {}))

    assert requests[0].url.raw_path == b"/api/v1/agents/shop/conversations/a%2F..%2Fb%3F/turns?wait=0"


def test_the_result_of_a_failed_run_raises_its_failure() -> None:
    client, _ = scripted(state("failed", endedAt=NOW, failure={"message": "No stock."}))

    with pytest.raises(RunFailed, match="No stock"):
        asyncio.run(client.run(RUN_ID).result())


def test_a_cut_feed_continues_after_its_last_whole_event() -> None:
    def event(cursor: str, kind: str) -> str:
        return f"id: {cursor}\ndata: {json.dumps({'cursor': cursor, 'kind': kind, 'runId': RUN_ID, 'at': NOW})}\n\n"

    cut = httpx.Response(200, text=event("1", "text") + event("2", "end")[:30])
    client, requests = scripted(cut, httpx.Response(200, text=event("2", "end")))

    async def kinds() -> list[str]:
        return [event.kind async for event in client.run(RUN_ID).events()]

    assert asyncio.run(kinds()) == ["text", "end"]
    assert requests[1].headers["Last-Event-ID"] == "1"


def test_a_held_run_is_logged_once_for_each_reason_and_a_timeout_names_it(caplog: pytest.LogCaptureFixture) -> None:
    waits = [{"reason": "budget", "text": "a budget", "held": True}, {"reason": "sleep", "text": "dawn", "held": False}]
    run = scripted(*(state("running", waits=waits) for _ in range(3)))[0].run(RUN_ID)

    with pytest.raises(TimeoutError, match="It waits for a budget"):
        asyncio.run(run.result(timeout=0.05))
    with pytest.raises(TimeoutError) as outer:
        asyncio.run(asyncio.wait_for(run.wait(), 0.05))

    assert "It waits for a budget" in "".join(traceback.format_exception(outer.value))
    assert caplog.messages == [f"Run {RUN_ID} waits for a budget."]


PROGRAM = """
from coordination import Context, Model, agent, serve

class Order(Model):
    order_id: int
    till: str = "main"

@agent("shop.v1")
async def shop(order: Order, ctx: Context) -> Order:
    ctx.show("a/b", order)
    if order.order_id == 0:
        await ctx.ask("pay", "Pay?", bool)
    return order

serve([shop])
"""
TILL = {"name": "till", "description": "Sells.", "agentType": "shop", "locks": ["{/till}"], "states": ["*"]}


def test_a_caller_lowers_limits_lists_and_schedules_runs_and_reads_a_conversation(tool: str, tmp_path: Path) -> None:
    async def call(client: Client) -> None:
        order = Order(order_id=7)
        run = await client.start(SHOP, order, budget=Budget(usd=1), deadline=60, calls=Calls(depth=3), retry=Retry(1))
        assert await run.result(timeout=20) == order
        with pytest.raises(ApiError, match="LIMIT_REFUSED: deadlineMs"):
            await client.start(SHOP, order, deadline=timedelta(days=8))

        turn = await client.turn(SHOP, "ann", order)
        await turn.result(timeout=20)
        assert [(one.number, one.input, one.reply) for one in await client.history(SHOP, "ann")] == [(1, order, order)]
        assert await client.history("shop", "ann", before=1) == []

        held = await client.start("till", {"orderId": 0})
        await held.wait(timeout=20)
        with pytest.raises(TimeoutError, match="It waits for a person's answer"):
            await held.result(timeout=0)
        assert await held.shown("a/b", Order) == Order(order_id=0)
        assert await held.shown("cart", Order) is None

        page = await client.runs(SHOP, status="completed", limit=1)
        assert [one.id for one in page.runs + (await client.runs(SHOP, cursor=page.next)).runs] == [turn.id, run.id]

        schedule = await client.schedule(SHOP, "leap", order, cron="0 0 29 2 *", zone="Europe/Berlin", catch_up=120)
        assert (schedule.next_times[0].isoformat()[4:], schedule.catch_up_ms) == ("-02-29T00:00:00+01:00", 120_000)
        assert await client.get_schedule(SHOP, "leap") == schedule
        await client.delete_schedule(SHOP, "leap")
        with pytest.raises(ApiError, match="NOT_FOUND"):
            await client.get_schedule(SHOP, "leap")

    async def connect(url: str) -> None:
        async with Client(url) as client:
            await call(client)

    (tmp_path / "agent.py").write_text(PROGRAM)
    (tmp_path / "tools.json").write_text(json.dumps({"tools": [TILL]}))
    command = [tool, "dev", "--port", "0", "--tools", "tools.json", "--", sys.executable, "agent.py"]
    with subprocess.Popen(command, cwd=tmp_path, stdout=subprocess.PIPE, text=True) as dev:
        try:
            asyncio.run(connect(next(line for line in dev.stdout or [] if "API:" in line).split()[1]))
        finally:
            dev.kill()
