"""One call makes an application of LangGraph or LangChain durable."""

import operator
from typing import Annotated, TypedDict

import page
import pytest
from differential import compare_under_kills, compare_under_suspensions
from generated_langgraph import Application
from langchain.agents import create_agent
from langchain.agents.structured_output import ToolStrategy
from langchain_core.messages import ToolMessage
from langchain_core.tools import InjectedToolCallId
from langchain_core.tools import tool as make_tool
from langchain_openai import ChatOpenAI
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.graph import START, MessagesState, StateGraph
from langgraph.prebuilt import InjectedState, ToolNode, tools_condition
from langgraph.types import Command, Send, interrupt
from provider import Provider
from pydantic import BaseModel

import coordination
from coordination import Context, agent
from coordination.adapters import Prompt
from coordination.langgraph import durable
from coordination.testing import ProviderError, RunFailed, TestHost, ToolCall

pytestmark = pytest.mark.usefixtures("tool")

MODEL = ChatOpenAI(model="m", api_key="own", base_url="https://api.openai.com/v1")


@pytest.mark.parametrize("suspends", [False, True])
def test_any_application_makes_the_same_calls_as_without_the_adapter(suspends):
    compare_under_suspensions(Application, suspends=suspends)


def test_an_application_makes_the_same_calls_although_its_worker_is_killed(tool, tmp_path):
    compare_under_kills(Application, tool, tmp_path)


def loop_of(*tools, **options):
    model = MODEL.bind_tools(tools)
    builder = StateGraph(MessagesState).add_node("think", lambda state: {"messages": [model.invoke(state["messages"])]})
    builder.add_node(ToolNode(tools)).add_edge(START, "think").add_edge("tools", "think")
    return builder.add_conditional_edges("think", tools_condition).compile(InMemorySaver(), **options)


def refunding():
    paid = []

    @make_tool
    def refund(order: int) -> str:
        """Refund an order."""
        if interrupt(f"Refund {order}?") and interrupt(f"Really refund {order}?"):
            paid.append(order)
        return f"Paid: {order in paid}"

    return refund, paid


def test_each_call_of_one_node_gets_only_the_answers_to_its_own_interrupts():
    refund, paid = refunding()
    desk = durable("desk.v1", loop_of(refund), effects={"refund": {"scope": ["order"]}})
    script = [[ToolCall("refund", {"order": 7}), ToolCall("refund", {"order": 8})], "Done."]
    with TestHost([desk], models={"openai": script}, suspend_at_every_call=True) as host:
        run, asked = host.submit(desk, Prompt(prompt="Refund both.")), []
        while questions := host.questions(run):
            asked.append(questions[0].text)
            host.answer(run, questions[0].id, questions[0].text != "Really refund 8?")
        host.run_to_end(run)

    assert (sorted(asked), paid) == (["Really refund 7?", "Really refund 8?", "Refund 7?", "Refund 8?"], [7])


def test_a_repeat_of_an_interrupted_call_pays_once():
    refund, paid = refunding()
    desk = durable("desk.v1", loop_of(refund), effects={"refund": {"scope": ["order"]}})
    with TestHost([desk], models={"openai": [*[ToolCall("refund", {"order": 7})] * 2, "Done."]}) as host:
        run = host.submit(desk, Prompt(prompt="Refund it."))
        while questions := host.questions(run):
            host.answer(run, questions[0].id, True)
        host.run_to_end(run)

        assert "Paid: True" in host.model_requests("openai")[-1]["messages"][-1]["content"]
    assert paid == [7]


@pytest.mark.parametrize("goes_on", [True, False])
def test_a_breakpoint_asks_whether_the_graph_goes_on(goes_on):
    sent = []
    mail = make_tool("mail", description="Mail.")(lambda to: sent.append(to))
    desk = durable("desk.v1", loop_of(mail, interrupt_before=["tools"]), effects={"mail": {"scope": ["to"]}})
    with TestHost([desk], models={"openai": [ToolCall("mail", {"to": "ana"}), "Done."]}) as host:
        run = host.submit(desk, Prompt(prompt="Write."))
        [question] = host.questions(run)
        host.answer(run, question.id, goes_on)
        if goes_on:
            host.run_to_end(run)
        else:
            with pytest.raises(RunFailed, match="stopped the graph before tools"):
                host.run_to_end(run)

    assert (question.subject, sent) == ([{"name": "mail", "args": {"to": "ana"}}], ["ana"] if goes_on else [])


class Research(TypedDict):
    topics: list[str]
    notes: Annotated[list[str], operator.add]


def test_a_graph_without_messages_takes_its_state_and_its_plain_functions_wait_for_models_in_parallel():
    inner = create_agent(MODEL, [])

    def look_up(topic: str):
        return {"notes": [f"{topic}: {inner.invoke({'messages': [topic]})['messages'][-1].text}"]}

    builder = StateGraph(Research).add_node(look_up).add_node("review", lambda _: {"notes": [interrupt("Good?")]})
    builder.add_conditional_edges(START, lambda state: [Send("look_up", topic) for topic in state["topics"]])
    research = durable("research.v1", builder.add_edge("look_up", "review").compile())
    topics = [f"topic {number}" for number in range(40)]
    with TestHost([research], models={"openai": ["Found."] * 40}) as host:
        run = host.submit(research, {"topics": topics})
        host.answer(run, "interrupt-1", "yes")

        assert host.run_to_end(run)["notes"] == [*(f"{topic}: Found." for topic in topics), "yes"]


@pytest.mark.parametrize("stream", [False, True])
def test_a_node_that_acts_by_itself_is_listed_like_a_tool(stream):
    paid = []

    def pay(state):
        if interrupt("Pay?"):
            paid.append(state["topics"])
        return {"notes": [f"Payment {len(paid)}"]}

    builder = StateGraph(Research).add_sequence([pay, ("review", lambda _: {"notes": [interrupt("Good?")]})])
    graph = builder.add_edge(START, "pay").compile()
    payer = durable("payer.v1", graph, effects={"pay": {"scope": ["topics"]}}, stream=stream)
    with TestHost([payer], suspend_at_every_call=True) as host:
        run = host.submit(payer, {"topics": ["tea"]})
        host.answer(run, "interrupt-1", True)
        host.answer(run, "interrupt-2", "yes")

        assert (host.run_to_end(run)["notes"], paid) == (["Payment 1", "yes"], [["tea"]])


@pytest.mark.parametrize(
    ("options", "calls"), [({"reads": ["add"]}, 3), ({"effects": {"add": {"scope": ["item"]}}}, 1)]
)
def test_equal_calls_that_return_a_command_update_the_state_as_often_as_they_are_made(options, calls):
    made = []

    @make_tool
    def add(item: str, call: Annotated[str, InjectedToolCallId]) -> Command:
        """Add an item."""
        made.append(item)
        return Command(update={"messages": [ToolMessage("Added.", tool_call_id=call)]})

    desk, bell = durable("desk.v1", loop_of(add), **options), ToolCall("add", {"item": "bell"})
    with TestHost([desk], models={"openai": [[bell, bell], bell, "Done."]}) as host:
        host.run_to_end(host.submit(desk, Prompt(prompt="Three bells.")))
        told = [one["content"] for one in host.model_requests("openai")[-1]["messages"] if one["role"] == "tool"]

    assert (len(made), told.count("Added."), all(text.endswith("Added.") for text in told)) == (calls, calls, True)


@make_tool
def strip() -> None:
    """Belong to no agent."""


def test_a_method_that_has_the_name_of_another_agents_tool_is_no_tool():
    trim = make_tool("trim", description="Trim.")(lambda text: text.strip())

    assert durable("desk.v1", loop_of(trim), reads=["trim"]).contract.name == "desk.v1"


def test_a_structured_response_is_the_output_and_needs_no_entry():
    class Verdict(BaseModel):
        cents: int

    lookup = make_tool("lookup", description="Look up.")(lambda: "")
    desk = durable("desk.v1", create_agent(MODEL, [lookup], response_format=ToolStrategy(Verdict)), reads=["lookup"])
    with TestHost([desk], models={"openai": [ToolCall("Verdict", {"cents": 5})] * 2}) as host:
        outputs = [host.run_to_end(host.turn(desk, "ana", Prompt(prompt=text))).output for text in ("Hi", "Again")]

    assert outputs == [{"cents": 5}] * 2


def test_a_check_judges_structured_output_that_is_a_tool_call():
    class Verdict(BaseModel):
        cents: int

    def check(answer):
        return "It is too much." if Verdict.model_validate_json(answer.text).cents > 5 else None

    desk = durable("desk.v1", create_agent(MODEL, [], response_format=ToolStrategy(Verdict)), check=check)
    with TestHost([desk], models={"openai": [ToolCall("Verdict", {"cents": cents}) for cents in (9, 5)]}) as host:
        assert host.run_to_end(host.submit(desk, Prompt(prompt="Hi"))).output == {"cents": 5}
        assert "It is too much." in host.model_requests("openai")[1]["messages"][-1]["content"]


def test_a_check_judges_the_answer_of_a_blocking_call_after_its_tool():
    found = make_tool("find", description="Find.")(lambda: "Found.")
    desk = durable("desk.v1", loop_of(found), reads=["find"], check=lambda one: "No." if one.text == "Wrong." else None)
    with TestHost([desk], models={"openai": [ToolCall("find"), "Wrong.", "Right."]}) as host:
        assert host.run_to_end(host.submit(desk, Prompt(prompt="Hi"))).text == "Right."


def test_a_tool_of_a_subgraph_inside_a_tool_is_named_at_the_start():
    inner = create_agent(MODEL, [refunding()[0]])
    ask = make_tool("ask", description="Ask.")(lambda text: inner.invoke({"messages": [text]}))

    with pytest.raises(TypeError, match="Say what 'refund' does"):
        durable("desk.v1", loop_of(ask), unrecorded=["ask"])


def test_the_graph_still_runs_by_itself_with_its_own_key():
    found = make_tool("find", description="Find.")(lambda: "Found.")
    with Provider(lambda body: [ToolCall("find")] if len(body["messages"]) == 1 else "Done.") as provider:
        graph = create_agent(ChatOpenAI(model="m", api_key="own", base_url=provider.url), [found])
        desk = durable("desk.v1", graph, reads=["find"])
        with TestHost([desk], models={"local": ["Hello."]}) as host:
            host.run_to_end(host.submit(desk, Prompt(prompt="Hi")))

        assert [one.text for one in graph.invoke({"messages": ["Hi"]})["messages"]] == ["Hi", "", "Found.", "Done."]
    assert [one["authorization"] for one in provider.headers] == ["Bearer own"] * 2


def without_adapter(function, effect_class):
    @agent("clerk.v1")
    async def clerk(given: Prompt, ctx: Context) -> str:
        model = ChatOpenAI(model="m", **ctx.model("openai", client="langchain_openai"))
        graph = create_agent(model, [make_tool(coordination.tool(function, effect_class, scope=["to"]))])
        state = await graph.ainvoke({"messages": [given.prompt]})
        await ctx.sleep(3600)
        return state["messages"][-2].text

    return clerk


def test_without_an_adapter_the_injected_state_is_no_argument_of_the_call():
    async def count(to: str, state: Annotated[dict, InjectedState]) -> int:
        """Count."""
        return len(state["messages"])

    clerk = without_adapter(count, "idempotent")
    with TestHost([clerk], models={"openai": [ToolCall("count", {"to": "ana"}), "Done."]}) as host:
        assert host.run_to_end(host.submit(clerk, Prompt(prompt="Count."))) == "2"


def test_without_an_adapter_an_interrupt_is_refused_by_name_and_is_no_unknown_outcome():
    async def send(to: str) -> str:
        """Send."""
        return interrupt("Send it?")

    clerk = without_adapter(send, "irreversible")
    with (
        TestHost([clerk], models={"openai": [ToolCall("send", {"to": "ana"}), "Done."]}) as host,
        pytest.raises(RunFailed, match="'send' has raised LangGraph's GraphInterrupt"),
    ):
        host.run_to_end(host.submit(clerk, Prompt(prompt="Send.")))


def test_the_diff_of_the_manual_serves_the_graph(monkeypatch):
    [desk] = page.served_by("coordination.langgraph", monkeypatch, graph=create_agent(MODEL, page.TOOLS))
    with TestHost([desk], models={"openai": [ToolCall("refund", {"order": 7}), "Done."]}) as host:
        assert host.run_to_end(host.submit(desk, Prompt(prompt="Refund me."))).text == "Done."


def test_the_turn_after_a_failed_one_has_the_state_that_its_last_effect_has_left():
    class Shop(MessagesState):
        cart: list[str]
        orders: Annotated[list[str], operator.add]

    @make_tool
    def checkout(state: Annotated[dict, InjectedState], call: Annotated[str, InjectedToolCallId]) -> Command:
        """Order the cart."""
        message = ToolMessage(f"{state['cart']} after {state['orders']}", tool_call_id=call)
        return Command(update={"cart": [], "orders": state["cart"], "messages": [message]})

    model = MODEL.bind_tools([checkout])
    builder = StateGraph(Shop).add_node("think", lambda state: {"messages": [model.invoke(state["messages"])]})
    builder.add_node(ToolNode([checkout])).add_edge(START, "think").add_edge("tools", "think")
    graph = builder.add_conditional_edges("think", tools_condition).compile()
    first = {"cart": ["tea"], "orders": ["jam"], "messages": [("system", "Be brief.")]}
    desk = durable("shop.v1", graph, effects={"checkout": {"every_call": True}}, state=lambda: first)
    script = [ToolCall("checkout"), ToolCall("checkout"), ProviderError(400), ToolCall("checkout"), "Done."]
    with TestHost([desk], models={"openai": script}, suspend_at_every_call=True) as host:
        with pytest.raises(RunFailed):
            host.run_to_end(host.turn(desk, "ana", Prompt(prompt="Order it.")))
        host.run_to_end(host.turn(desk, "ana", Prompt(prompt="Order it.")))
        messages = [one["content"] for one in host.model_requests("openai")[-1]["messages"]]

    assert messages[-1] == "[] after ['jam', 'tea']"
    assert "Be brief." in messages
