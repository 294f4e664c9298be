"""The check of a model's answer, and the examples of its guide."""

import asyncio
import os
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import agents
import pytest
from openai import AsyncOpenAI
from pydantic import BaseModel
from scripted_gateway import ScriptedGateway, play

from coordination import Context, Model, ModelAnswer, agent, model
from coordination.adapters import Prompt
from coordination.openai_agents import durable
from coordination.testing import RunFailed, TestHost, ToolCall

agents.set_tracing_disabled(True)

ROOT = Path(__file__).parents[3]
COMMAND = os.environ.get("COORDINATION_BIN") or str(ROOT / "artifacts/bin/Coordination.Host/debug/coordination")


class Claim(BaseModel):
    cents: int


class Letter(Model):
    text: str


async def read_claim(letter: str, paid: int, ctx: Context) -> Claim | None:
    def check(answer: ModelAnswer) -> str | None:
        claim = Claim.model_validate_json(answer.text)
        return "It is more than was paid." if claim.cents > paid else None

    model = AsyncOpenAI(**ctx.model("openai", check=check))
    answer = await model.chat.completions.parse(
        model="gpt-4o", messages=[{"role": "user", "content": letter}], response_format=Claim
    )
    return answer.choices[0].message.parsed


@agent("reader.v1")
async def reader(letter: Letter, ctx: Context) -> Claim | None:
    return await read_claim(letter.text, 500, ctx)


@agent("sloppy.v1")
async def sloppy(letter: Letter, ctx: Context) -> None:
    results: dict[str, Any] = {"False": False, "True": True, "''": "", "a list": ["No."]}
    client = AsyncOpenAI(**ctx.model("sloppy", check=lambda _: results[letter.text]))
    await client.responses.create(model="m", input="Hi")


@agents.function_tool
def find() -> str:
    """Find the order."""
    return "Found."


clerk = agents.Agent(
    name="clerk", tools=[find], model=agents.OpenAIChatCompletionsModel("m", AsyncOpenAI(**model("desk")))
)


def check(answer: ModelAnswer) -> str | None:
    promises = answer.agent == "clerk" and "refund" in answer.text
    return "Promise no refund." if promises else None


desk = durable("desk.v1", clerk, reads=["find"], check=check)


@pytest.fixture(scope="module")
def host() -> Iterator[TestHost]:
    models: Any = {
        "openai": ['{"cents": 900}', '{"cents": 500}'],
        "sloppy": ["Hello."] * 4,
        "desk": [ToolCall("find"), "You get a refund.", "We will see."],
    }
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("COORDINATION_BIN", COMMAND)
        with TestHost([reader, sloppy, desk], models=models) as host:
            yield host


def test_the_examples_of_the_guide_have_their_model_repair_its_answer(host: TestHost) -> None:
    assert host.run_to_end(host.submit(reader, Letter(text="Pay me."))) == Claim(cents=500)
    assert "It is more than was paid." in host.model_requests("openai")[1]["messages"][-1]["content"]

    assert host.run_to_end(host.submit(desk, Prompt(prompt="Pay me."))).text == "We will see."
    assert "Promise no refund." in host.model_requests("desk")[2]["messages"][-1]["content"]


def test_a_result_that_is_no_verdict_fails_the_step(host: TestHost) -> None:
    for result in ("False", "True", "''", "a list"):
        with pytest.raises(RunFailed, match=f"has returned {result}. Return the problem as a text"):
            host.run_to_end(host.submit(sloppy, Letter(text=result)))


def test_a_gateway_that_would_ignore_the_check_gets_no_request() -> None:
    async def script(gateway: ScriptedGateway) -> None:
        requests = await gateway.start({"text": "Pay me."})

        assert requests[0]["op"] == "return"
        assert "Upgrade the coordination command" in requests[0]["error"]["message"]
        assert all(request["op"] != "model" for request in requests)

    play(reader, script)


def test_a_model_with_a_check_is_not_called_outside_a_worker(monkeypatch: pytest.MonkeyPatch) -> None:
    # The module's test host has made this process a worker.
    monkeypatch.delenv("COORDINATION_WORKER", raising=False)
    client = AsyncOpenAI(**model("local", check=check))

    with pytest.raises(Exception, match=r"only a worker can enforce|Connection error") as failure:
        asyncio.run(client.responses.create(model="m", input="Hi"))

    assert "only a worker can enforce" in str(failure.value.__cause__ or failure.value)


def test_a_check_must_be_a_function() -> None:
    wrong: Any = "strict"
    with pytest.raises(TypeError, match="check is a function"):
        model("openai", check=wrong)
    with pytest.raises(TypeError, match="check is a function"):
        durable("desk.v1", clerk, reads=["find"], check=wrong)
