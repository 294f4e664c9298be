import asyncio
import json
from typing import Any

import httpx
import pytest
from scripted_gateway import RUN_ID

from coordination import Contract, Model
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
