"""Generates applications of OpenAI Agents, whose only use of Coordination is `current_key`."""

import asyncio
import json
import random
from dataclasses import dataclass, field

import agents
from differential import verdict
from openai import AsyncOpenAI
from pydantic import BaseModel

from coordination import current_key
from coordination.openai_agents import durable

agents.set_tracing_disabled(True)


class Line(BaseModel):
    n: int
    tags: set[str] = set()


@dataclass
class Cart:
    total: int = 0
    lines: list[Line] = field(default_factory=list)
    last: Line | None = None
    notes: dict[str, int] = field(default_factory=dict)

    def __str__(self):
        lines = [(line.n, sorted(line.tags)) for line in self.lines]
        return f"{self.total} {lines} {self.notes}"


def add(cart, n):
    cart.last = Line(n=n)
    cart.lines.append(cart.last)


CHANGES = [
    add,
    lambda cart, n: setattr(cart, "total", cart.total + n % 100),
    lambda cart, n: cart.last and cart.last.tags.add(f"t{n % 5}"),
    lambda cart, n: cart.lines and cart.lines.pop(0),
    lambda cart, n: cart.notes.pop(f"k{n % 2}", None) or cart.notes.update({f"k{n % 2}": n}),
]


class Application:
    def __init__(self, seed, url):
        self.chance = random.Random(seed)
        self.model = agents.OpenAIChatCompletionsModel("m", AsyncOpenAI(base_url=url, api_key="own"))
        self.log, self.classes, self.questions = [], {}, 0
        self.streams = self.chance.random() < 0.4
        self.turns = [f"Turn {turn} of {seed}." for turn in range(self.chance.randint(1, 3))]
        team = [self.agent(f"agent{index}") for index in range(self.chance.randint(1, 3))]
        for one, other in zip(team, team[1:] + team[:1], strict=True):
            if other is not one:
                counts = agents.handoff(other, on_handoff=lambda run: CHANGES[1](run.context, 7))
                one.handoffs.append(self.chance.choice([other, counts]))
        if self.chance.random() < 0.4:
            team[0].tools.append(self.agent("expert").as_tool("ask_expert", "Asks an expert."))
        self.first = team[0]

    def agent(self, name):
        tools = [self.tool() for _ in range(self.chance.randint(1, 3))]
        return agents.Agent(name, instructions=lambda run, _: f"{name}: {run.context}", model=self.model, tools=tools)

    def tool(self):
        kind = self.chance.choice(["pure", "idempotent", "keyed", "irreversible"])
        name, changes = f"tool_{len(self.classes)}_{kind}", self.chance.sample(CHANGES, 2)
        self.classes[name] = kind

        async def stateful(run: agents.RunContextWrapper[Cart], n: int) -> str:
            for change in changes:
                change(run.context, n)
            self.act(kind, (name, n, str(run.context)))
            await asyncio.sleep(0)
            return f"Done {n}."

        def blocking(n: int, note: str) -> Line:
            self.act(kind, (name, n, note))
            return Line(n=n)

        async def if_even(run, arguments, call_id):
            return arguments["n"] % 2 == 0

        function = self.chance.choice([stateful, stateful, blocking])
        approval = self.chance.choice([False, False, True, if_even])
        return agents.function_tool(function, name_override=name, needs_approval=approval)

    def act(self, kind, call):
        assert kind != "keyed" or current_key()
        self.log.append(call)

    def durable(self, contract):
        reads = [name for name, kind in self.classes.items() if kind == "pure"]
        effects = {
            name: {"effect_class": kind, "scope": ["n"]} for name, kind in self.classes.items() if kind != "pure"
        }
        return durable(contract, self.first, reads=reads, effects=effects, context=Cart, stream=self.streams)

    async def run_directly(self):
        agent, history, cart, replies = self.first, [], Cart(), []
        for text in self.turns:
            result = await self.run(agent, [*history, {"role": "user", "content": text}], context=cart)
            while result.interruptions:
                state = result.to_state()
                self.questions += 1
                for item in result.interruptions:
                    (state.approve if verdict(json.loads(item.arguments)) else state.reject)(item)
                result = await self.run(agent, state)
            agent, history = result.last_agent, result.to_input_list()
            replies.append(result.final_output)
        return replies

    async def run(self, agent, given, **options):
        if not self.streams:
            return await agents.Runner.run(agent, given, **options)
        result = agents.Runner.run_streamed(agent, given, **options)
        async for _ in result.stream_events():
            pass
        return result
