"""Lets a test play the gateway, message by message, on a real socket."""

import asyncio
import json
from collections.abc import Awaitable, Callable
from typing import Any, get_args

from coordination import Agent, _defaults
from coordination._loop import ActivationLoop
from coordination._worker import Worker

RUN_ID = "0195b7a0-0000-7000-8000-000000000001"


class ScriptedGateway:
    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._reader = reader
        self._writer = writer
        self.hello: dict[str, Any] = {}

    def send(self, **message: Any) -> None:
        self._writer.write(json.dumps(message).encode() + b"\n")

    async def read(self) -> Any:
        return json.loads(await self._reader.readline())

    async def activate(self, **message: Any) -> Any:
        """Open an activation, and return the requests of the one batch that ends it."""
        self.send(**message)
        if message["type"] == "start":
            assert await self.read() == {"type": "started", "scope": message["scope"]}
        batch = await self.read()
        assert (batch["scope"], batch.get("ends")) == (message["scope"], True)
        return batch["requests"]

    async def start(self, input: object = None, **more: Any) -> Any:
        step = {"runId": RUN_ID, "rootRunId": RUN_ID, "stepId": "s", "attempt": 1, "tenant": "t", "method": "execute"}
        if "defaults" not in more:
            step |= {"defaults": _defaults.KNOWN[-1], "behaviors": get_args(_defaults.Behavior)}
        contract = self.hello["agents"][0]["contract"]
        return await self.activate(type="start", contract=contract, input=input, **({"scope": 1} | step | more))

    async def deliver(self, request: int, **outcome: Any) -> Any:
        return await self.activate(type="deliver", scope=1, request=request, **outcome)

    async def call(self, request: int, scope: int = 2, function: str = "call", **more: Any) -> Any:
        return await self.activate(type="call", scope=scope, of=1, request=request, function=function, key="k", **more)


def play(agent: Agent[Any, Any], script: Callable[[ScriptedGateway], Awaitable[None]]) -> None:
    async def run() -> None:
        accepted: asyncio.Queue[tuple[asyncio.StreamReader, asyncio.StreamWriter]] = asyncio.Queue()
        async with await asyncio.start_server(lambda *ends: accepted.put_nowait(ends), "127.0.0.1", 0) as server:
            worker = Worker([agent])
            connecting = asyncio.create_task(worker.connect(f"127.0.0.1:{server.sockets[0].getsockname()[1]}", "token"))
            reader, writer = await accepted.get()
            try:
                gateway = ScriptedGateway(reader, writer)
                gateway.hello = await gateway.read()
                gateway.send(type="welcome", protocol=1, knownDefaults=_defaults.KNOWN)
                await connecting
                serving = asyncio.create_task(worker.run())
                await script(gateway)
                gateway.send(type="bye")
                assert await serving
            finally:
                writer.close()

    with asyncio.Runner(loop_factory=ActivationLoop) as runner:
        runner.run(asyncio.wait_for(run(), 10))
