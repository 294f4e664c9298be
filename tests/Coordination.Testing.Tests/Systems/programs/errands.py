"""An agent that does what its input names."""

import asyncio
import os
import subprocess
import sys
from pathlib import Path

from coordination import Context, Model, agent, serve

TEXT = "said “no” to Müller: 49 € → płatność\n•"
DETACHED = {"creationflags": subprocess.DETACHED_PROCESS} if sys.platform == "win32" else {"start_new_session": True}


class Errand(Model):
    action: str
    port: int


async def quote():
    with open("calls.txt", "ab") as calls:
        calls.write(b"called\n")
    return TEXT


@agent("errand.v1", mcp=["bank"] if Path("mcp.lock.json").exists() else [])
async def errand(errand: Errand, ctx: Context) -> str:
    peer = [sys.executable, "peer.py", str(errand.port)]

    async def pay(key):
        await asyncio.to_thread(subprocess.run, peer, check=True)

    async def pay_with_asyncio(key):
        return await (await asyncio.create_subprocess_exec(*peer)).wait()

    async def detach(key):
        if Path("detached").exists():
            return
        Path("detached").touch()
        subprocess.Popen(peer, stdout=subprocess.PIPE, **DETACHED).stdout.readline()
        if errand.action == "crash":
            os._exit(3)
        await asyncio.Event().wait()

    match errand.action:
        case "pay":
            await ctx.effect("pay", "irreversible", None, pay)
        case "pay with asyncio":
            await ctx.effect("pay", "irreversible", None, pay_with_asyncio)
        case "pay with MCP":
            await ctx.mcp("bank", "pay", {"port": errand.port})
        case "crash" | "hang":
            await ctx.effect("detach", "keyed", None, detach)
        case "ask":
            text = await ctx.read("quote", {"about": TEXT}, quote)
            await ctx.ask("approve", text, bool)
            return text
    return "done"


serve([errand], defaults="0.6")
