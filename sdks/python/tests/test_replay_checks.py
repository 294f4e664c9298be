"""The test host finds what a replay loses, and a date in a prompt costs nothing."""

import asyncio
from dataclasses import dataclass
from datetime import UTC, date, datetime, timedelta
from pathlib import Path

import agents
import pytest
from anthropic import AsyncAnthropic
from openai import AsyncOpenAI
from pydantic import BaseModel

from coordination import Context, agent
from coordination.testing import TestHost, TestHostError, ToolCall

pytestmark = pytest.mark.usefixtures("tool")


class Job(BaseModel):
    name: str = ""


@dataclass
class Passenger:
    seat: str = "none"


def clerk(ctx: Context, *tools: agents.Tool) -> agents.Agent[Passenger]:
    agents.set_tracing_disabled(True)
    model = agents.OpenAIResponsesModel("m", AsyncOpenAI(**ctx.model("openai")))
    return agents.Agent(name="clerk", model=model, tools=list(tools))


def test_an_attribute_that_a_tool_has_set_is_reported_with_both_values() -> None:
    @agent("desk.v1")
    async def desk(job: Job, ctx: Context) -> str:
        passenger = Passenger()

        async def change_seat(seat: str) -> str:
            passenger.seat = seat
            return "Changed."

        await agents.Runner.run(
            clerk(ctx, agents.function_tool(ctx.tool(change_seat, "idempotent"))), "A window, please."
        )
        await ctx.ask("approve", "Confirm?", bool)
        return passenger.seat

    replies = {"openai": [ToolCall("change_seat", {"seat": "23A"}), "Done."]}
    with pytest.raises(TestHostError) as fault, TestHost([desk], models=replies) as host:  # type: ignore[arg-type]
        host.answer(host.submit(desk, Job()), "approve", True)

    assert 'without the interruption: "23A"\n  after the replay:         "none"' in str(fault.value)
    assert "skipped the function of change_seat@1" in str(fault.value)


@pytest.mark.parametrize(("suspends", "charged"), [(False, "23A"), (True, "none")])
def test_a_suspension_at_every_call_shows_a_fake_what_its_function_would_lack(suspends: bool, charged: str) -> None:
    @agent("desk.v1")
    async def desk(job: Job, ctx: Context) -> str:
        passenger = Passenger()
        await ctx.effect("move", "keyed", None, lambda _key: setattr(passenger, "seat", "23A"))
        return str(await ctx.effect("print", "keyed", None, lambda _key: passenger.seat))

    with TestHost([desk], suspend_at_every_call=suspends) as host:
        assert host.run_to_end(host.submit(desk, Job())) == charged


def test_a_lock_around_a_question_does_not_hang_the_test() -> None:
    lock = asyncio.Lock()

    @agent("desk.v1")
    async def desk(job: Job, ctx: Context) -> bool:
        async with lock:
            return await ctx.ask("approve", "Confirm?", bool)

    with TestHost([desk]) as host:
        run = host.submit(desk, Job())
        host.answer(run, "approve", True)
        assert host.run_to_end(run)


def test_a_session_that_outlives_the_execution_is_named_before_the_second_question(tmp_path: Path) -> None:
    async def refund(cents: int) -> str:
        return f"Refunded {cents}."

    @agent("desk.v1")
    async def desk(job: Job, ctx: Context) -> str:
        inner = clerk(ctx, agents.function_tool(ctx.tool(refund, "irreversible", approval=True)))
        session = agents.SQLiteSession("chat", tmp_path / "memory.db")
        return str((await agents.Runner.run(inner, "Refund me.", session=session)).final_output)

    with TestHost([desk], replay=False, models={"openai": [ToolCall("refund", {"cents": 5})] * 2}) as host:
        run = host.submit(desk, Job())
        host.answer(run, host.questions(run)[0].id, True)

        assert "a framework's memory has outlived it: a session" in host.questions(run)[0].text
        assert len(host.model_requests("openai")) == 1


def test_the_date_in_a_prompt_keeps_its_answers_on_the_next_day() -> None:
    days = [date(2027, 1, 4)]

    @agent("researcher.v1")
    async def researcher(job: Job, ctx: Context) -> list[str]:
        today, openai = f"Today is {days[-1]:%a %b} {days[-1].day}, {days[-1]:%Y}.", AsyncOpenAI(**ctx.model("openai"))
        chat = await openai.chat.completions.create(model="m", messages=[{"role": "system", "content": today}])
        notes = await asyncio.gather(*(openai.responses.create(model="m", input=f"{today} {one}") for one in "ab"))
        message = await AsyncAnthropic(**ctx.model("anthropic")).messages.create(
            model="m", max_tokens=9, system=today, messages=[{"role": "user", "content": "Sum up."}]
        )
        await ctx.ask("approve", "Publish?", bool)
        return [chat.choices[0].message.content or "", *sorted(note.output_text for note in notes), message.role]

    with TestHost([researcher], models={"openai": ["plan", "one", "two"], "anthropic": ["sum"]}) as host:
        run = host.submit(researcher, Job())
        host.questions(run)
        days.append(date(2027, 1, 5))
        host.answer(run, "approve", True)

        assert host.run_to_end(run) == ["plan", "one", "two", "assistant"]
        assert host.warnings(run) == []


def test_the_start_time_stays_the_same_after_a_wait() -> None:
    @agent("clock.v1")
    async def clock(job: Job, ctx: Context) -> datetime:
        await ctx.sleep(timedelta(days=2))
        return ctx.started_at

    with TestHost([clock]) as host:
        assert abs(host.run_to_end(host.submit(clock, Job())) - datetime.now(UTC)) < timedelta(minutes=5)
