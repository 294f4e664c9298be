"""`coordination dev` as a user runs it: in an empty folder, with a program that is killed and edited."""

import contextlib
import os
import signal
import sqlite3
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import httpx
import pytest

PROGRAM = """
import asyncio, os, pathlib
from pydantic import BaseModel
from coordination import Context, agent, serve

class Ticket(BaseModel):
    text: str

async def pay(key: str) -> str:
    with open("payments", "a") as payments:
        print(key, file=payments)
    if pathlib.Path("hang").exists():
        print("Paying", os.getpid(), flush=True)
        await asyncio.Event().wait()
    return "paid"

@agent("support.v1")
async def support(ticket: Ticket, ctx: Context) -> str:
    receipt = await ctx.effect("pay", "irreversible", {"cents": 100}, pay)
    await ctx.ask("close", "Close the ticket?", bool)
    note = await ctx.receive("note", str)
    return f"{receipt} {note and note.payload}"

@agent("echo.v1")
async def echo(ticket: Ticket, ctx: Context) -> str:
    ctx.emit("Shop:Echoed", ticket)
    return ticket.text

serve([echo, support])
"""


class Dev:
    def __init__(self, tool: str, folder: Path) -> None:
        command = [tool, "dev", "--port", "0", "--", sys.executable, "agent.py"]
        self.process = subprocess.Popen(command, cwd=folder, stdout=subprocess.PIPE, text=True)
        self.lines: list[str] = []

    def line(self, part: str) -> str:
        """Return the first line of the output that has this text."""
        assert self.process.stdout is not None
        while not (found := [line for line in self.lines if part in line]):
            self.lines.append(self.process.stdout.readline())
            assert self.lines[-1], f"The output has ended without '{part}': {self.lines}"
        return found[0].strip()

    def call(self, path: str, body: object = None) -> Any:
        url = self.line("API:").split()[1] + path
        response = httpx.request("GET" if body is None else "POST", url, json=body, timeout=30, trust_env=False)
        assert response.is_success, response.text
        return response.json() if response.content else None


@pytest.fixture
def start(tool: str, tmp_path: Path) -> Iterator[Callable[[], Dev]]:
    (tmp_path / "agent.py").write_text(PROGRAM)
    started: list[Dev] = []

    def start_dev() -> Dev:
        started.append(Dev(tool, tmp_path))
        return started[-1]

    yield start_dev
    for dev in started:
        with dev.process:
            dev.process.kill()


def run(folder: Path, *command: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=30, check=False)


def test_it_serves_runs_and_turns_and_an_edit_holds_a_waiting_step(
    start: Callable[[], Dev], tool: str, tmp_path: Path
) -> None:
    dev = start()
    assert '"output":"text"' in run(tmp_path, "sh", "-c", dev.line("curl ")).stdout
    assert httpx.get(dev.line("Monitor:").split()[1] + "api/v1/me", trust_env=False).is_success
    turn = dev.call("/agents/echo/conversations/ann/turns?wait=20", {"id": "1", "input": {"text": "Hi"}})
    assert turn["status"] == "completed"
    second = run(tmp_path, tool, "dev", "--port", "0", "--", sys.executable, "agent.py")
    assert (second.returncode, "Another `coordination dev` is using" in second.stderr) == (1, True)
    waiting = dev.call("/agents/support/runs?wait=20", {"input": {"text": "Broken"}})["id"]
    dev.call(f"/runs/{waiting}/messages", {"name": "note", "payload": "thanks"})
    answer = dev.line("runs answer").replace("JSON", "true").split()[1:]
    dev.process.terminate()
    assert dev.process.wait(30) == 0
    with contextlib.closing(sqlite3.connect(tmp_path / ".coordination" / "dev.db")) as database:
        assert database.execute("SELECT last_error FROM outbox WHERE last_error IS NOT NULL").fetchall() == []

    (tmp_path / "agent.py").write_text(PROGRAM.replace("100", "200").replace("text: str", "text: str\n    more: int"))
    dev = start()
    assert dev.call("/agents/echo/runs?wait=20", {"input": {"text": "Hi", "more": 1}})["output"] == "Hi"
    assert run(tmp_path, tool, *answer).returncode == 0
    assert waiting in dev.line("nondeterminism")
    assert len((tmp_path / "payments").read_text().split()) == 1


@pytest.mark.parametrize("victim", ["program", "dev"])
def test_a_call_that_a_kill_interrupts_is_in_doubt_and_not_repeated(
    victim: str, start: Callable[[], Dev], tool: str, tmp_path: Path
) -> None:
    (tmp_path / "hang").touch()
    dev = start()
    run_id = dev.call("/agents/support/runs", {"input": {"text": "Broken"}})["id"]
    program = int(dev.line("Paying").split()[1])

    os.kill(program if victim == "program" else dev.process.pid, signal.SIGKILL)
    # `dev` restarts a program that has crashed.
    if victim == "dev":
        # The output ends only when both processes have exited.
        dev.process.communicate(timeout=30)
        assert dev.process.returncode == -signal.SIGKILL
        dev = start()

    resolve = dev.line("effects resolve").split()[1:-1]
    assert run(tmp_path, tool, *resolve, "happened", "--result", '"paid"').returncode == 0
    dev.line("Close the ticket?")
    dev.call(f"/runs/{run_id}/answers", {"stepId": "call", "questionId": "close", "answer": True})
    assert dev.call(f"/runs/{run_id}?wait=20")["output"] == "paid None"
    assert len((tmp_path / "payments").read_text().split()) == 1
