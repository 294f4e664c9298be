"""The release whose defaults a program names, in code or in the environment."""

import asyncio
import contextlib
import json
import logging
import math
import sqlite3
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import httpx
import pytest
from pydantic import BaseModel, Field
from scripted_gateway import ScriptedGateway, play

from coordination import Context, Contract, GatewayError, Model, agent
from coordination._json import reading_schemas
from coordination._loop import ActivationLoop
from coordination._worker import Worker
from coordination.testing import RunFailed, TestHost

PROGRAM = """
import sys
from coordination import Context, Model, agent, serve

class Order(Model):
    cents: int

@agent("pay.v1")
async def pay(order: Order, ctx: Context) -> bool:
    return await ctx.ask("approve", "Pay?", bool)

serve([pay], defaults=sys.argv[1] or None)
"""


class Note(Model):
    text: str


class RenamedNote(Model):
    body: str


@agent("echo.v1")
async def echo(note: Note, ctx: Context) -> str:
    return note.text


@contextlib.contextmanager
def running_dev(tool: str, folder: Path, program: str, defaults: str) -> Iterator[tuple[Path, str]]:
    """Yield the file of its standard error, and the address of its API."""
    (folder / "agent.py").write_text(program)
    command = [tool, "dev", "--port", "0", "--", sys.executable, "agent.py", defaults]
    with (
        (folder / "errors").open("w") as errors,
        subprocess.Popen(command, cwd=folder, stdout=subprocess.PIPE, stderr=errors, text=True) as dev,
    ):
        try:
            assert dev.stdout is not None
            yield folder / "errors", next(line for line in dev.stdout if line.startswith("API:")).split()[1]
        finally:
            dev.terminate()
            dev.communicate(timeout=30)


def submit(api: str, **input: object) -> httpx.Response:
    return httpx.post(f"{api}/agents/pay/runs?wait=20", json={"input": input}, timeout=30, trust_env=False)


@pytest.mark.parametrize(
    ("argument", "setting", "definition", "is_suggested"),
    [
        ("", "", "pay.v1~history", True),
        ("0.6", "", "pay.v1~defaults-0.6~history", False),
        ("", "0.7", "pay.v1~defaults-0.7~history", False),
        ("0.5", "0.6", "pay.v1~history", False),
    ],
)
def test_a_step_has_the_defaults_of_the_argument_or_else_of_the_setting_and_dev_suggests_some(
    argument: str,
    setting: str,
    definition: str,
    is_suggested: bool,
    tool: str,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setenv("Coordination__Defaults", setting)
    with running_dev(tool, tmp_path, PROGRAM, argument) as (errors, api):
        submit(api, cents=5)

    with contextlib.closing(sqlite3.connect(tmp_path / ".coordination" / "dev.db")) as database:
        assert database.execute("SELECT definition FROM effect_journal WHERE seq = 1").fetchall() == [(definition,)]
    assert ('`defaults` of `serve` to "0.7"' in errors.read_text()) == is_suggested


@pytest.mark.usefixtures("tool")
@pytest.mark.parametrize(("defaults", "status"), [("0.5", "failed"), ("0.7", "rejected")])
def test_the_test_host_rejects_an_input_that_cannot_fit_as_a_host_with_its_defaults_does(
    defaults: str, status: str
) -> None:
    with TestHost([echo], defaults=defaults) as host, pytest.raises(RunFailed) as failure:
        host.run_to_end(host.submit(Contract("echo.v1", RenamedNote, str), RenamedNote(body="Hi")))

    assert failure.value.status == status


def test_an_unknown_release_or_a_number_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    with pytest.raises(ValueError, match=r"defaults is 0\.6: it must be the string '0\.5', '0\.6' or '0\.7'"):
        TestHost([echo], defaults=0.6)  # type: ignore[arg-type]
    monkeypatch.setenv("Coordination__Defaults", "9.9")
    with pytest.raises(ValueError, match=r"Coordination__Defaults is '9\.9'"):
        Worker([echo])


def test_a_gateway_that_would_ignore_them_is_refused() -> None:
    hellos = []

    async def welcome_as_release_5(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        hellos.append(json.loads(await reader.readline()))
        writer.write(b'{"type":"welcome","protocol":1}\n')
        writer.close()

    async def connect() -> None:
        async with await asyncio.start_server(welcome_as_release_5, "127.0.0.1", 0) as server:
            await Worker([echo], defaults="0.6").connect(f"127.0.0.1:{server.sockets[0].getsockname()[1]}", "token")

    with asyncio.Runner(loop_factory=ActivationLoop) as runner, pytest.raises(GatewayError, match="does not know"):
        runner.run(connect())
    assert (hellos[0]["defaults"], hellos[0]["knownDefaults"]) == ("0.6", ["0.5", "0.6", "0.7"])


@pytest.mark.parametrize(
    ("start", "is_logged"),
    [
        ({"defaults": "0.7", "behaviors": ["omitsReplayedLogs"]}, False),
        ({"defaults": "0.7", "behaviors": ["recordsErrors"]}, True),
        ({"defaults": "0.6"}, False),
        ({"defaults": "0.5"}, True),
    ],
)
def test_a_step_has_the_behaviors_that_its_gateway_lists_or_those_of_a_released_gateway_s_defaults(
    start: dict[str, object], is_logged: bool, caplog: pytest.LogCaptureFixture
) -> None:
    @agent("chatty.v1")
    async def chatty(_: None, ctx: Context) -> None:
        logging.getLogger("chatty").warning("Working.")

    async def script(gateway: ScriptedGateway) -> None:
        await gateway.start(isReplay=True, **start)

    play(chatty, script)

    assert ("Working." in caplog.messages) == is_logged


class Line(Model):
    amount_cents: int = 0


class Receipt(Model):
    id: str
    line: Line | None = None
    # JSON cannot express this default, so no schema that is sent may contain it.
    limit: float = Field(default=math.inf, exclude=True)


@agent("bank.v1")
async def bank(receipt: dict[str, Any], ctx: Context) -> dict[str, Any]:
    return receipt


@agent("shop.v1")
async def shop(receipt: dict[str, Any], ctx: Context) -> Receipt:
    return await ctx.child("pay", "bank.v1", receipt, returns=Receipt)


@pytest.mark.usefixtures("tool")
def test_a_renamed_member_of_an_output_is_refused_only_under_the_new_defaults() -> None:
    renamed = {"id": "R1", "line": {"cents": 5}}
    with TestHost([bank, shop], defaults="0.7") as host:
        with pytest.raises(RunFailed, match=r"Line has read 'amountCents' as the default.*'cents'") as failure:
            host.run_to_end(host.submit(shop, renamed))
        assert failure.value.reason == "CONTRACT_INVALID"
        for line in ({"amountCents": 5, "note": "added"}, {"amount_cents": 5}):
            assert host.run_to_end(host.submit(shop, {"id": "R1", "line": line})).line == Line(amount_cents=5)
        assert host.run_to_end(host.submit(shop, {"id": "R1"})).line is None

    with TestHost([bank, shop], defaults="0.5") as host:
        assert host.run_to_end(host.submit(shop, renamed)).line == Line()


class Ledger(Model):
    line: Line | None = None
    notes: dict[str, str] = Field(default_factory=dict)


@agent("books.v1")
async def books(given: Ledger, ctx: Context) -> Any:
    """Returns the stored record, and replaces its own part of it."""
    stored = await ctx.record("ledger", dict[str, Any])
    await ctx.record("ledger", Ledger)
    ctx.set_record("ledger", given)
    return stored


@agent("seed.v1")
async def seed(value: dict[str, Any], ctx: Context) -> None:
    ctx.set_record("ledger", value)


@pytest.mark.usefixtures("tool")
@pytest.mark.parametrize("defaults", ["0.5", "0.6", "0.7"])
def test_only_the_old_defaults_drop_undeclared_members_of_an_input_or_a_record(defaults: str) -> None:
    old = {"owner": "ann", "line": {"amountCents": 1, "tax": 2}, "notes": {"old": "x"}}
    new = {"line": {"amountCents": 5}, "notes": {"new": "y"}}
    anything = Contract("books.v1", dict[str, Any], dict[str, Any])
    with TestHost([books, seed], defaults=defaults) as host:
        host.run_to_end(host.submit(seed, old, records=["ledger"]))
        host.run_to_end(host.submit(anything, new, records=["ledger"]))
        stored = host.run_to_end(host.submit(anything, new, records=["ledger"]))
        priced = host.submit(anything, {"line": {"currency": "EUR"}}, records=["ledger"])

        if defaults == "0.5":
            assert stored == new == host.run_to_end(priced)
        else:
            assert stored == {"owner": "ann", "line": {"amountCents": 5, "tax": 2}, "notes": {"new": "y"}}
            with pytest.raises(RunFailed, match="the member 'currency'"):
                host.run_to_end(priced)


@pytest.mark.parametrize("is_strict_by_name", [False, True])
def test_an_edited_input_type_is_admitted_by_dev_or_else_after_the_printed_command(
    is_strict_by_name: bool, tool: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    if is_strict_by_name:
        monkeypatch.setenv("Coordination__Runs__StrictSchemas", "true")
    with running_dev(tool, tmp_path, PROGRAM, "0.7") as (_, api):
        assert submit(api, cents=5).is_success

    with running_dev(tool, tmp_path, PROGRAM.replace("cents: int", "cents: int\n    note: str"), "0.7") as (_, api):
        # The registry stores the new schema in the background, and the host caches it for two seconds.
        deadline = time.monotonic() + 30
        while "to accept" not in (
            shown := subprocess.check_output([tool, "contracts", "show", "pay.v1"], cwd=tmp_path, text=True)
        ):
            assert time.monotonic() < deadline
        assert submit(api, cents=5, note="new").is_success != is_strict_by_name
        subprocess.check_call([tool, *shown.split("to accept")[1].splitlines()[0].split()[1:]], cwd=tmp_path)
        while not submit(api, cents=5, note="new").is_success:
            assert time.monotonic() < deadline


def test_an_output_type_whose_schema_cannot_be_generated_is_left_unchecked() -> None:
    def fail(schema: object) -> None:
        raise KeyError("examples")

    class Quote(BaseModel):
        cents: int = Field(json_schema_extra=fail)

    assert reading_schemas(Quote) is None
