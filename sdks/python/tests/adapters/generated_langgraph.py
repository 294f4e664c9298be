"""Generates applications of LangGraph and LangChain, whose only use of Coordination is `current_key`."""

import operator
import random
from dataclasses import dataclass, field
from typing import Annotated

from differential import numbers_in, verdict
from langchain.agents import AgentState, create_agent
from langchain.agents.middleware import HumanInTheLoopMiddleware, dynamic_prompt
from langchain_core.messages import HumanMessage, SystemMessage, ToolMessage
from langchain_core.tools import ToolException, tool
from langchain_openai import ChatOpenAI
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.graph import END, START, StateGraph
from langgraph.prebuilt import InjectedState, ToolNode, ToolRuntime, tools_condition
from langgraph.types import Command, interrupt

from coordination import current_key
from coordination.langgraph import durable


class State(AgentState):
    total: Annotated[int, operator.add]
    active: str


@dataclass
class Visit:
    seen: list[int] = field(default_factory=list)


def instructions(name, state, visit):
    return f"{name}: {state.get('total')} {sorted(visit.seen)}"


class Application:
    def __init__(self, seed, url):
        self.chance = random.Random(seed)
        self.model = ChatOpenAI(model="m", base_url=url, api_key="own")
        self.log, self.classes, self.questions, self.unrecorded = [], {}, 0, []
        self.streams = self.chance.random() < 0.4
        self.turns = [f"Turn {turn} of {seed}." for turn in range(self.chance.randint(1, 3))]
        names = [f"agent{index}" for index in range(self.chance.randint(1, 2))]
        builder = StateGraph(State, context_schema=Visit)
        for name in names:
            tools = [self.tool() for _ in range(self.chance.randint(1, 3))]
            tools += [handoff(other) for other in names if other != name]
            if not self.unrecorded and self.chance.random() < 0.3:
                tools.append(self.expert())
            builder.add_node(name, self.chance.choice([self.prebuilt, self.by_hand])(name, tools))
        builder.add_conditional_edges(START, lambda state: state.get("active", names[0]), names)
        self.graph = builder.compile(checkpointer=InMemorySaver())

    def prebuilt(self, name, tools):
        asked = {one.name: True for one in tools if one.name in self.classes and self.chance.random() < 0.3}
        prompt = dynamic_prompt(lambda request: instructions(name, request.state, request.runtime.context))
        middleware = [prompt, HumanInTheLoopMiddleware(interrupt_on=asked)]
        return create_agent(self.model, tools, middleware=middleware, state_schema=State, name=name)

    def by_hand(self, name, tools):
        model = self.model.bind_tools(tools)

        def think(state, runtime):
            prompt = SystemMessage(instructions(name, state, runtime.context))
            return {"messages": [model.invoke([prompt, *state["messages"]])]}

        def review(state):
            return {"total": 1 if interrupt({"n": len(state["messages"])}) else 2}

        # With one task for all calls, LangGraph repeats the others at an interrupt, so none of these tools asks.
        for one in tools:
            (one.metadata or {}).clear()
        builder = StateGraph(State).add_node(think).add_node(ToolNode(tools)).add_node(review)
        builder.add_edge(START, "think").add_edge("tools", "think")
        builder.add_conditional_edges(
            "think", tools_condition, {"tools": "tools", END: self.chance.choice([END, "review"])}
        )
        return builder.compile()

    def expert(self):
        inner = create_agent(self.model, [self.tool()], name="expert")
        self.unrecorded.append("ask_expert")

        @tool
        async def ask_expert(question: str) -> str:
            """Ask an expert."""
            return (await inner.ainvoke({"messages": [HumanMessage(question)]}))["messages"][-1].text

        return ask_expert

    def tool(self):
        kind = self.chance.choice(["pure", "idempotent", "keyed", "irreversible"])
        name = f"tool_{len(self.classes)}_{kind}"
        self.classes[name] = kind

        def is_allowed(n):
            return not made.metadata.get("asks") or interrupt({"question": "Go on?", "n": n})

        async def updating(n: int, runtime: ToolRuntime[Visit]) -> Command | str:
            if not is_allowed(n):
                return "Declined."
            runtime.context.seen.append(n % 100)
            self.act(kind, (name, n, ""))
            return Command(
                update={"total": n % 100, "messages": [ToolMessage("Added.", tool_call_id=runtime.tool_call_id)]}
            )

        def blocking(n: int, note: str, state: Annotated[dict, InjectedState]) -> dict:
            if not is_allowed(n):
                return {"declined": n}
            self.act(kind, (name, n, f"{note} {len(state['messages'])}"))
            if n % 4 == 0 and kind != "pure":
                raise ToolException(f"{n} is sold out.")
            return {"done": n}

        made = tool(name, description="A tool.")(self.chance.choice([updating, blocking]))
        made.metadata, made.handle_tool_error = {"asks": self.chance.random() < 0.4}, True
        return made

    def act(self, kind, call):
        assert kind != "keyed" or current_key()
        self.log.append(call)

    def durable(self, contract):
        return durable(
            contract,
            self.graph,
            reads=[name for name, kind in self.classes.items() if kind == "pure"],
            effects={
                name: {"effect_class": kind, "scope": ["n"]} for name, kind in self.classes.items() if kind != "pure"
            },
            unrecorded=self.unrecorded,
            context=Visit,
            stream=self.streams,
        )

    async def run_directly(self):
        options, replies = {"config": {"configurable": {"thread_id": "ana"}}, "context": Visit()}, []
        for text in self.turns:
            given = {"messages": [HumanMessage(text)]}
            while True:
                if self.streams:
                    async for _ in self.graph.astream(given, stream_mode="messages", subgraphs=True, **options):
                        pass
                else:
                    await self.graph.ainvoke(given, **options)
                state = await self.graph.aget_state(options["config"])
                if not state.interrupts:
                    break
                self.questions += 1
                given = Command(resume={one.id: answer_to(one.value) for one in state.interrupts})
            replies.append(state.values["messages"][-1].text)
        return replies


def answer_to(value):
    verdicts = [verdict(arguments) for arguments in numbers_in(value)]
    if "action_requests" not in value:
        return verdicts[0]
    return {"decisions": [{"type": "approve" if one else "reject"} for one in verdicts]}


def handoff(other):
    @tool(f"transfer_to_{other}", description="Hand over.")
    def transfer(runtime: ToolRuntime[Visit]) -> Command:
        messages = [*runtime.state["messages"], ToolMessage("Handed over.", tool_call_id=runtime.tool_call_id)]
        return Command(goto=other, graph=Command.PARENT, update={"messages": messages, "active": other})

    return transfer
