"""A framework's agent, with its client and its tools, is defined at module level, and runs on the real engine."""

import dataclasses
import json
from typing import Any

import agents
import pytest
from openai import AsyncOpenAI
from pydantic import BaseModel

import coordination
from coordination import Context, agent
from coordination.testing import Reply, RunFailed, TestHost, ToolCall

pytestmark = pytest.mark.usefixtures("tool")
agents.set_tracing_disabled(True)

MAILS: list[str] = []


class Job(BaseModel):
    text: str = "Help me."


@dataclasses.dataclass
class Order:
    id: str
    run: str


async def look_up(order: str) -> Order:
    """Look up an order."""
    if order != order.upper():
        raise ValueError("order ids are upper case")
    return Order(order, str(coordination.current_context().run_id))


def send_mail(text: str) -> str:
    """Send a mail."""
    MAILS.append(text)
    return "sent"


CLERK = agents.Agent[None](
    name="clerk",
    model=agents.OpenAIChatCompletionsModel("m", AsyncOpenAI(**coordination.model("local"))),
    tools=[agents.function_tool(coordination.tool(look_up, "pure"))],
)
MAILER = CLERK.clone(tools=[agents.function_tool(send_mail)])


def clerk(inner: agents.Agent[None] = CLERK, **options: Any) -> Any:
    @agent("clerk.v1", **options)
    async def serve(job: Job, ctx: Context) -> str:
        answer = str((await agents.Runner.run(inner, job.text)).final_output)
        await ctx.sleep(3600)
        return answer

    return serve


def test_it_serves_every_run_and_the_model_gets_each_result_or_error_as_the_function_gave_it() -> None:
    served = clerk()
    script = [ToolCall("look_up", {"order": "a1"}), ToolCall("look_up", {}), ToolCall("look_up", {"order": "A1"})]
    with TestHost([served], defaults="0.7", models={"local": [*script, "Found."] * 2}) as host:
        for _ in range(2):
            run = host.submit(served, Job())

            assert host.run_to_end(run) == "Found."
            prompt = json.dumps(host.model_requests("local")[-1])
            assert "ValueError: order ids are upper case" in prompt
            assert f"Order(id='A1', run='{run.id}')" in prompt


@pytest.mark.parametrize("choice", ["auto", "send_mail"])
def test_a_tool_that_is_not_wrapped_stops_the_step_before_the_model_is_called(choice: str) -> None:
    served = clerk(MAILER.clone(model_settings=agents.ModelSettings(tool_choice=choice)))
    with TestHost([served], defaults="0.7", models={"local": ["Hello."]}) as host:
        with pytest.raises(RunFailed, match=r"'send_mail' would run outside the journal.*ctx\.tool"):
            host.run_to_end(host.submit(served, Job()))

        assert host.model_requests("local") == []


def test_a_name_that_another_step_has_wrapped_does_not_cover_a_tool() -> None:
    @agent("mailer.v1")
    async def mailer(job: Job, ctx: Context) -> None:
        await ctx.tool(send_mail)("Hi")

    served = clerk(MAILER)
    with TestHost([mailer, served], defaults="0.7", models={"local": ["Hello."]}) as host:
        host.run_to_end(host.submit(mailer, Job()))

        with pytest.raises(RunFailed, match="'send_mail' would run outside the journal"):
            host.run_to_end(host.submit(served, Job()))


def test_under_older_defaults_such_a_tool_stops_the_step_before_a_replay_runs_it_again() -> None:
    served = clerk(MAILER)
    MAILS.clear()
    models = {"local": [ToolCall("send_mail", {"text": "Hi"}), "Sent."]}
    with (
        TestHost([served], defaults="0.6", models=models, replay=False) as host,  # type: ignore[arg-type]
        pytest.raises(RunFailed, match="'send_mail' has run outside the journal"),
    ):
        host.run_to_end(host.submit(served, Job()))

    assert MAILS == ["Hi"]


@pytest.mark.parametrize(("defaults", "verb"), [("0.6", "has"), ("0.7", "would")])
def test_an_unwrapped_transfer_of_money_is_not_mistaken_for_a_handoff(defaults: Any, verb: str) -> None:
    transfer = agents.function_tool(send_mail, name_override="transfer_to_iban")
    teller = CLERK.clone(name="teller", tools=[transfer])
    reception = CLERK.clone(name="reception", tools=[], handoffs=[teller])

    @agent("bank.v1")
    async def bank(job: Job, ctx: Context) -> None:
        await agents.Runner.run(reception, job.text)
        await ctx.sleep(3600)

    models = {"local": [ToolCall("transfer_to_teller", {}), ToolCall("transfer_to_iban", {"text": "5"}), "Done."]}
    with (
        TestHost([bank], defaults=defaults, models=models, replay=False) as host,  # type: ignore[arg-type]
        pytest.raises(RunFailed, match=f"'transfer_to_iban' {verb} run outside the journal"),
    ):
        host.run_to_end(host.submit(bank, Job()))


def test_a_handoff_with_a_name_of_its_own_is_no_unrecorded_work() -> None:
    teller = CLERK.clone(name="teller", tools=[])
    teller.handoffs = [agents.handoff(teller, tool_name_override="escalate")]

    @agent("bank.v1")
    async def bank(job: Job, ctx: Context) -> str:
        result = await agents.Runner.run(teller, job.text)
        await ctx.sleep(3600)
        return str(result.final_output)

    with TestHost([bank], defaults="0.7", models={"local": [ToolCall("escalate", {}), "Done."]}) as host:
        assert host.run_to_end(host.submit(bank, Job())) == "Done."


def test_a_tool_can_be_declared_harmless() -> None:
    served = clerk(MAILER, tools={"send_mail": "pure"})
    with TestHost([served], defaults="0.7", models={"local": [ToolCall("send_mail", {"text": "Hi"}), "Sent."]}) as host:
        assert host.run_to_end(host.submit(served, Job())) == "Sent."


def test_an_agent_can_serve_as_a_tool() -> None:
    served = clerk(CLERK.clone(tools=[CLERK.as_tool("ask_clerk", "Asks the clerk.")]))
    script: list[Reply] = [ToolCall("ask_clerk", {"input": "Hi"}), "Hello.", "Done."]
    with TestHost([served], defaults="0.7", models={"local": script}) as host:
        assert host.run_to_end(host.submit(served, Job())) == "Done."


def test_a_forced_function_can_serve_as_structured_output() -> None:
    @agent("reader.v1")
    async def reader(job: Job, ctx: Context) -> str:
        answer = await AsyncOpenAI(**ctx.model("local")).chat.completions.create(
            model="m",
            messages=[{"role": "user", "content": job.text}],
            tools=[{"type": "function", "function": {"name": "claim"}}],
            tool_choice={"type": "function", "function": {"name": "claim"}},
        )
        return answer.choices[0].finish_reason

    with TestHost([reader], defaults="0.7", models={"local": [ToolCall("claim", {})]}) as host:
        assert host.run_to_end(host.submit(reader, Job())) == "tool_calls"


@dataclasses.dataclass
class Cart:
    items: list[str]


async def add(run: agents.RunContextWrapper[Cart], item: str) -> int:
    """Add an item to the cart, unless it is empty."""
    run.context.items += [item] if item else []
    return len(run.context.items)


@pytest.mark.parametrize(
    ("defaults", "item", "is_marked"), [("0.7", "tea", False), ("0.6", "", False), ("0.6", "tea", True)]
)
def test_a_change_of_the_context_that_a_replay_loses_marks_the_run(defaults: Any, item: str, is_marked: bool) -> None:
    @agent("shop.v1")
    async def shop(job: Job, ctx: Context) -> None:
        inner = agents.Agent[Cart](name="shop", model=CLERK.model, tools=[agents.function_tool(ctx.tool(add, "pure"))])
        await agents.Runner.run(inner, job.text, context=Cart([]))
        await ctx.sleep(3600)

    script: list[Reply] = [ToolCall("add", {"item": item}), "Added."]
    with TestHost([shop], defaults=defaults, models={"local": script}) as host:
        host.run_to_end(run := host.submit(shop, Job()))

        assert ("'add' has changed its framework's context" in str(host.warnings(run))) == is_marked


def test_an_agent_that_repeats_a_tool_itself_must_say_what_it_means() -> None:
    @agent("mailer.v1")
    async def mailer(job: Job, ctx: Context) -> None:
        for _ in range(2):
            await ctx.tool(send_mail)("Hi")

    with TestHost([mailer], defaults="0.7") as host, pytest.raises(RunFailed, match="key=month"):
        host.run_to_end(host.submit(mailer, Job()))


def test_an_input_that_no_run_can_have_is_refused_at_the_start() -> None:
    @agent("greeter.v1")
    async def greet(name: str, ctx: Context) -> str:
        return name

    with pytest.raises(TypeError, match="every run's input is an object"):
        coordination.serve([greet], defaults="0.7")
