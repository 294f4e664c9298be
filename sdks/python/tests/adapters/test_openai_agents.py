"""One call makes an application of OpenAI Agents durable."""

import asyncio
import random
from dataclasses import dataclass, field
from datetime import date

import agents
import page
import pytest
from differential import compare_under_kills, compare_under_suspensions
from generated_openai_agents import Application
from pydantic import BaseModel

from coordination import PermanentFailure, agent, current_key
from coordination.adapters import Prompt
from coordination.openai_agents import durable
from coordination.testing import ProviderError, RunFailed, TestHost, TestHostError, ToolCall

pytestmark = pytest.mark.usefixtures("tool")


@pytest.fixture(autouse=True)
def own_key(monkeypatch):
    monkeypatch.setenv("OPENAI_API_KEY", "the application's own")
    monkeypatch.delenv("OPENAI_BASE_URL", raising=False)


@pytest.mark.parametrize("suspends", [False, True])
def test_any_application_makes_the_same_calls_as_without_the_adapter(suspends):
    compare_under_suspensions(Application, suspends=suspends)


def test_an_application_makes_the_same_calls_although_its_worker_is_killed(tool, tmp_path):
    compare_under_kills(Application, tool, tmp_path)


class Booking(BaseModel):
    account: int = 0
    flight: str | None = None
    seat: str = "2A"


@agents.function_tool
def change_seat(run: agents.RunContextWrapper[Booking], seat: str) -> str:
    run.context.seat = seat
    return f"Seat {seat}."


@agents.function_tool(needs_approval=True)
async def cancel(run: agents.RunContextWrapper[Booking]) -> str:
    return f"Cancelled {run.context.flight} with seat {run.context.seat}."


def choose_flight(run):
    run.context.flight = f"FL-{random.getrandbits(40)}"


def airline():
    seats = agents.Agent(
        "seats", instructions=lambda run, _: f"{date.today()} {run.context}", tools=[change_seat, cancel]
    )
    return agents.Agent(
        "triage", handoffs=[agents.handoff(seats, on_handoff=choose_flight, tool_name_override="seats")]
    )


def test_a_chat_keeps_its_context_its_agent_and_what_chance_has_chosen():
    effects = {"change_seat": "idempotent", "cancel": "irreversible"}
    desk = durable("desk.v1", airline(), effects=effects, context=lambda: Booking(account=random.getrandbits(40)))
    script = [ToolCall("seats"), ToolCall("change_seat", {"seat": "23A"}), "Changed.", ToolCall("cancel"), "Done."]
    with TestHost([desk], models={"openai": script}, suspend_at_every_call=True) as host:
        assert host.run_to_end(host.turn(desk, "ana", Prompt(prompt="A window, please."))).text == "Changed."
        second = host.turn(desk, "ana", Prompt(prompt="Cancel it."))
        host.answer(second, host.questions(second)[0].id, True)
        assert host.run_to_end(second).text == "Done."
        requests = host.model_requests("openai")

    assert len({request["instructions"] for request in requests[2:]}) == 1
    assert requests[-1]["input"][-1]["output"].endswith("with seat 23A.")


def test_every_tool_that_lacks_a_classification_or_a_scope_is_named_at_the_start():
    @agents.function_tool
    def mail(to: str) -> str:
        return to

    checker = agents.Agent("checker", tools=[mail])

    @agents.function_tool
    async def check(text: str) -> str:
        return (await agents.Runner.run(checker, text)).final_output

    first = agents.Agent("first", handoffs=[airline()], tools=[check, agents.LocalShellTool(lambda _: "")])
    with pytest.raises(TypeError) as refusal:
        durable("desk.v1", first, reads=["chang_seat"], effects={"mail": "keyed"}, run_options={"session": object()})

    assert "Say what 'cancel', 'change_seat', 'check' does" in str(refusal.value)
    for part in (
        "the name 'chang_seat'",
        "'mail' needs a scope",
        "'mail' never calls current_key",
        "LocalShellTool",
        "Remove 'session'",
    ):
        assert part in str(refusal.value)


def test_a_tool_that_appears_at_run_time_stops_the_step_before_it_is_offered():
    @agents.function_tool
    async def research(topic: str) -> str:
        late = agents.Agent("late", tools=[agents.function_tool(lambda: "", name_override="erase")])
        return (await agents.Runner.run(late, topic)).final_output

    desk = durable("desk.v1", agents.Agent("first", tools=[research]), unrecorded=["research"])
    with TestHost([desk], models={"openai": [ToolCall("research", {"topic": "x"}), "Done."]}) as host:
        with pytest.raises(RunFailed, match="Say what 'erase' does"):
            host.run_to_end(host.submit(desk, Prompt(prompt="Go.")))
        assert len(host.model_requests("openai")) == 1


def paying(error):
    keys = []

    @agents.function_tool
    def pay(order: int, cents: int) -> str:
        keys.append(current_key())
        if error:
            raise error
        return "Paid."

    return durable("desk.v1", agents.Agent("clerk", tools=[pay]), effects={"pay": {"scope": ["order"]}}), keys


def test_a_payment_that_times_out_is_in_doubt_although_the_framework_would_tell_the_model():
    desk, keys = paying(TimeoutError())
    with TestHost([desk], models={"openai": [ToolCall("pay", {"order": 7, "cents": 5}), "Done."]}) as host:
        [question] = host.questions(host.submit(desk, Prompt(prompt="Pay.")))

    assert (question.id.startswith("effect:"), len(keys)) == (True, 1)


def test_the_model_reads_a_certain_failure_in_the_words_of_the_framework():
    desk, _ = paying(PermanentFailure("The card is blocked."))
    with TestHost([desk], models={"openai": [ToolCall("pay", {"order": 7, "cents": 5}), "Sorry."]}) as host:
        host.run_to_end(host.submit(desk, Prompt(prompt="Pay.")))
        told = host.model_requests("openai")[-1]["input"][-1]["output"]

    assert told == "An error occurred while running the tool. Please try again. Error: The card is blocked."


def test_a_model_can_correct_invalid_arguments_and_its_reworded_repeat_pays_nothing():
    desk, keys = paying(None)
    script = [*(ToolCall("pay", {"order": 7, "cents": cents}) for cents in ("five", 5, 6)), "Done."]
    with TestHost([desk], models={"openai": script}) as host:
        host.run_to_end(host.submit(desk, Prompt(prompt="Pay.")))
        told = [request["input"][-1]["output"] for request in host.model_requests("openai")[1:]]

    assert len(keys) == 1
    assert ("Invalid JSON input" in told[0], told[1], "IDEMPOTENCY_CONFLICT" in told[2]) == (True, "Paid.", True)


def test_what_all_contexts_share_is_neither_copied_nor_put_back():
    ledger = []

    @dataclass
    class Visit:
        ledger: list
        lock: asyncio.Lock = field(default_factory=asyncio.Lock)
        count: int = 0

    @agents.function_tool
    def note(run: agents.RunContextWrapper[Visit]) -> str:
        run.context.count += 1
        run.context.ledger.append(run.context.count)
        return "Noted."

    clerk = agents.Agent("clerk", tools=[note])
    desk = durable("desk.v1", clerk, effects={"note": {"once": True}}, context=lambda: Visit(ledger))
    with TestHost([desk], models={"openai": [ToolCall("note"), "Done."] * 3}, suspend_at_every_call=True) as host:
        for customer in ("ana", "bo", "ana"):
            host.run_to_end(host.turn(desk, customer, Prompt(prompt="Note it.")))

    assert ledger == [1, 1, 2]


def test_a_turn_after_a_failed_one_knows_its_effect_and_a_guardrail_gets_its_structured_output():
    class Verdict(BaseModel):
        is_fine: bool

    @agents.input_guardrail(run_in_parallel=False)
    async def relevant(run, _, given):
        result = await agents.Runner.run(agents.Agent("guard", output_type=Verdict), given)
        return agents.GuardrailFunctionOutput(None, not result.final_output.is_fine)

    clerk = agents.Agent("clerk", tools=[change_seat], input_guardrails=[relevant], output_type=Verdict)
    desk = durable("desk.v1", clerk, effects={"change_seat": "idempotent"}, context=Booking)
    fine = '{"is_fine": true}'
    script = [fine, ToolCall("change_seat", {"seat": "23A"}), ProviderError(400), fine, fine]
    with TestHost([desk], models={"openai": script}) as host:
        with pytest.raises(RunFailed):
            host.run_to_end(host.turn(desk, "ana", Prompt(prompt="A window.")))

        assert host.run_to_end(host.turn(desk, "ana", Prompt(prompt="Again."))).output == {"is_fine": True}
        assert "23A" in str(host.model_requests("openai")[-1]["input"])


@pytest.mark.parametrize("defaults", ["0.6", None])
def test_an_adapter_changes_the_defaults_of_no_other_agent(defaults, monkeypatch):
    @agent("other.v1")
    async def other(given: Prompt, ctx) -> None:
        pass

    monkeypatch.delenv("Coordination__Defaults")
    served = [durable("desk.v1", agents.Agent("clerk")), other]
    with pytest.raises(TypeError, match=r"needs the defaults 0\.7"), TestHost(served, defaults=defaults):
        pass


@pytest.mark.parametrize("answer", [False, True])
def test_a_call_whose_question_is_open_still_needs_a_person_after_a_deployment_has_relaxed_the_approval(answer):
    limit, paid = [10], []

    async def is_large(run, arguments, call_id):
        return arguments["usd"] > limit[0]

    @agents.function_tool(needs_approval=is_large)
    def refund(usd: int) -> str:
        paid.append(usd)
        return "Paid."

    desk = durable("desk.v1", agents.Agent("clerk", tools=[refund]), effects={"refund": {"scope": ["usd"]}})
    with TestHost([desk], models={"openai": [ToolCall("refund", {"usd": 50}), "Done."]}, replay=False) as host:
        [question] = host.questions(run := host.submit(desk, Prompt(prompt="Refund me.")))
        limit[0] = 100
        host.answer(run, question.id, answer)
        [again] = host.questions(run)
        assert paid == []
        host.answer(run, again.id, answer)

        assert (host.run_to_end(run).text, paid) == ("Done.", [50] if answer else [])


def test_a_turn_that_ends_with_a_tool_has_that_call_once_in_its_history():
    clerk = agents.Agent("clerk", tools=[change_seat], tool_use_behavior="stop_on_first_tool")
    desk = durable("desk.v1", clerk, effects={"change_seat": "idempotent"}, context=Booking)
    with TestHost([desk], models={"openai": [ToolCall("change_seat", {"seat": "23A"}), "Welcome."]}) as host:
        for text in ("A window.", "Thanks."):
            host.run_to_end(host.turn(desk, "ana", Prompt(prompt=text)))
        history = host.model_requests("openai")[-1]["input"]

    assert [item.get("role") or item["type"] for item in history] == [
        "user",
        "function_call",
        "function_call_output",
        "user",
    ]


def test_a_turn_says_that_its_agent_no_longer_exists():
    triage = airline()
    desk = durable("desk.v1", triage, effects={"change_seat": "idempotent", "cancel": "irreversible"}, context=Booking)
    seats = asyncio.run(triage.handoffs[0].on_invoke_handoff(agents.RunContextWrapper(Booking()), None))
    with TestHost([desk], models={"openai": [ToolCall("seats"), "Which seat?", "Hello."]}, replay=False) as host:
        host.run_to_end(host.turn(desk, "ana", Prompt(prompt="A seat.")))
        seats.name = "renamed"
        host.run_to_end(second := host.turn(desk, "ana", Prompt(prompt="23A.")))

        assert "'seats', which no longer exists" in str(host.warnings(second))


def test_a_reworded_prompt_that_names_a_member_of_the_context_does_not_hold_a_waiting_turn():
    refund = agents.function_tool(lambda order: "Paid.", name_override="refund", needs_approval=True, strict_mode=False)
    clerk = agents.Agent("clerk", instructions="Help with a seat.", tools=[refund])
    desk = durable("desk.v1", clerk, effects={"refund": "irreversible"}, context=Booking)
    with TestHost([desk], models={"openai": [ToolCall("refund", {"order": 7}), "Done."]}, replay=False) as host:
        [question] = host.questions(run := host.turn(desk, "ana", Prompt(prompt="Refund me.")))
        clerk.instructions = "Help kindly with a seat."
        host.answer(run, question.id, True)

        assert host.run_to_end(run).text == "Done."


def test_the_diff_of_the_manual_serves_the_agent(monkeypatch):
    triage = agents.Agent("triage", tools=[agents.function_tool(one) for one in page.TOOLS])
    [desk] = page.served_by("coordination.openai_agents", monkeypatch, triage=triage, Booking=Booking)
    with TestHost([desk], models={"openai": [ToolCall("refund", {"order": 7}), "Done."]}) as host:
        assert host.run_to_end(host.submit(desk, Prompt(prompt="Refund me."))).text == "Done."


@dataclass
class Shop:
    cart: list[str] = field(default_factory=list)


def shop(**checkout_options):
    orders = []

    @agents.function_tool
    def add(run: agents.RunContextWrapper[Shop], item: str) -> str:
        run.context.cart.append(item)
        return "Added."

    @agents.function_tool
    def checkout(run: agents.RunContextWrapper[Shop]) -> str:
        if not run.context.cart:
            raise PermanentFailure("The cart is empty.")
        orders.append(run.context.cart)
        run.context.cart = []
        return "Ordered."

    clerk = agents.Agent("clerk", tools=[add, checkout])
    return durable("shop.v1", clerk, reads=["add"], effects={"checkout": checkout_options}, context=Shop), orders


ADD_TEA, CHECKOUT = ToolCall("add", {"item": "tea"}), ToolCall("checkout")


def test_an_effect_without_parameters_needs_a_declaration_too():
    with pytest.raises(TypeError, match=r"'checkout' needs .*every_call"):
        shop()


def test_every_call_is_an_effect_and_is_approved_if_the_tool_says_so():
    desk, orders = shop(every_call=True, approval=True)
    script = [CHECKOUT, ADD_TEA, CHECKOUT, ADD_TEA, CHECKOUT, CHECKOUT, "Done."]
    with TestHost([desk], models={"openai": script}, suspend_at_every_call=True) as host:
        run = host.submit(desk, Prompt(prompt="Tea, twice."))
        for answer in (True, True, True, False):
            host.answer(run, host.questions(run)[0].id, answer)
        host.run_to_end(run)

    assert orders == [["tea"], ["tea"]]


def test_the_turn_after_a_failed_one_has_the_context_that_its_last_effect_has_left():
    desk, orders = shop(once=True)
    add_jam = ToolCall("add", {"item": "jam"})
    script = [ADD_TEA, "Added.", CHECKOUT, ADD_TEA, ProviderError(400), add_jam, CHECKOUT, "Done."]
    with TestHost([desk], models={"openai": script}) as host:
        host.run_to_end(host.turn(desk, "ana", Prompt(prompt="Tea.")))
        with pytest.raises(RunFailed):
            host.run_to_end(host.turn(desk, "ana", Prompt(prompt="Order it.")))
        host.run_to_end(host.turn(desk, "ana", Prompt(prompt="Order jam.")))

    assert orders == [["tea"], ["jam"]]


def test_the_one_turn_that_finds_a_member_of_the_context_renamed_says_so():
    names = ["seat"]
    clerk = agents.Agent("clerk", instructions=lambda run, _: str(run.context))
    desk = durable("desk.v1", clerk, context=lambda: {names[0]: "2A"})
    with TestHost([desk], models={"openai": ["One.", "Two.", "Three."]}) as host:
        turns = []
        for name in ("seat", "place", "place"):
            names[0] = name
            turns.append(host.turn(desk, "ana", Prompt(prompt="Hi.")))
            host.run_to_end(turns[-1])

        assert ["member 'seat'" in str(host.warnings(turn)) for turn in turns] == [False, True, False]
        assert host.model_requests("openai")[1]["instructions"] == "{'place': '2A'}"


def test_a_waiting_step_that_finds_a_member_of_the_context_renamed_is_held():
    names = ["seat"]
    clerk = agents.Agent("clerk", tools=[cancel])
    desk = durable("desk.v1", clerk, effects={"cancel": "irreversible"}, context=lambda: {names[0]: "2A"})
    with TestHost([desk], models={"openai": [ToolCall("cancel"), "Done."]}) as host:
        run = host.submit(desk, Prompt(prompt="Cancel it."))
        (approval,) = host.questions(run)
        names[0] = "place"
        host.answer(run, approval.id, True)

        with pytest.raises(TestHostError, match="renamed or removed 'seat'"):
            host.run_to_end(run)


def test_one_context_for_all_conversations_is_refused():
    booking = Booking()
    desk = durable("desk.v1", agents.Agent("clerk"), context=lambda: booking)
    with TestHost([desk], models={"openai": []}) as host, pytest.raises(RunFailed, match="would share one Booking"):
        host.run_to_end(host.submit(desk, Prompt(prompt="Hi.")))


def test_a_reply_with_a_character_that_no_output_can_hold_completes():
    desk = durable("desk.v1", agents.Agent("clerk"))
    with TestHost([desk], models={"openai": ["a\0b"]}) as host:
        assert host.run_to_end(host.turn(desk, "ana", Prompt(prompt="Hi."))).text == "a\ufffdb"
