"""What must hold on Linux, macOS and Windows. It needs no fixture of conftest.py, so `--noconftest` runs it too."""

import asyncio
import json
import os
import signal
import socket
import subprocess
import sys
import threading
from collections.abc import Awaitable, Callable, Coroutine
from contextlib import ExitStack
from pathlib import Path
from subprocess import PIPE
from typing import Any

import httpx
import pytest
from pydantic import BaseModel
from scripted_gateway import ScriptedGateway, play

from coordination import Context, EffectFailure, _thrown, _values, agent
from coordination._command import find_command
from coordination._loop import ActivationLoop
from coordination._windows import WindowsLoop
from coordination.testing import TestHost

ECHO = "import shutil, sys; shutil.copyfileobj(sys.stdin.buffer, sys.stdout.buffer); sys.exit(3)"
WAIT = "import sys; sys.stdin.read()"
PROGRAM = """
import concurrent.futures, contextlib, multiprocessing, os
from coordination import serve

@contextlib.asynccontextmanager
async def lifespan():
    if os.environ.get("SPAWNS") and __name__ == "__main__":
        with concurrent.futures.ProcessPoolExecutor(1, multiprocessing.get_context("spawn")) as pool:
            print("result", pool.submit(abs, -2).result(), flush=True)
    if text := os.environ.get("PRINTS"):
        print(text, flush=True)
    yield

{before}
serve([], lifespan=lifespan)
"""

on_each_loop = pytest.mark.parametrize("loop", [ActivationLoop, WindowsLoop])


def run(loop: Callable[[], asyncio.AbstractEventLoop], code: Coroutine[Any, Any, None]) -> None:
    with asyncio.Runner(loop_factory=loop) as runner:
        runner.run(asyncio.wait_for(code, 30))


def end_of_effect(function: Callable[[], Awaitable[object]]) -> Any:
    """Return the request with which an effect's function ends."""
    ends: list[Any] = []

    @agent("act.v1")
    async def act(input: dict[str, str], ctx: Context) -> None:
        await ctx.effect("act", "irreversible", None, lambda key: function())

    async def script(gateway: ScriptedGateway) -> None:
        await gateway.start({})
        requests = await gateway.call(1)
        while not requests:
            requests = (await gateway.read())["requests"]
        ends.append(requests[-1])

    play(act, script)
    return ends[0]


def start_program(folder: Path, before: str = "", newline: str = "\n", **variables: str) -> tuple[Any, bytes]:
    """Return the first hello that the gateway gets, and the program's output."""
    (folder / "agent.py").write_text(PROGRAM.format(before=before), newline=newline)
    with socket.create_server(("127.0.0.1", 0)) as gateway:
        gateway.settimeout(30)
        settings = {
            "COORDINATION_GATEWAY": f"127.0.0.1:{gateway.getsockname()[1]}",
            "COORDINATION_GATEWAY_TOKEN": "token",
            "PYTHONPATH": str(Path(_values.__file__).parents[1]),
            "PYTHONIOENCODING": "",
        }
        command = [sys.executable, str(folder / "agent.py")]
        with subprocess.Popen(command, env=os.environ | settings | variables, stdout=PIPE) as program:
            with gateway.accept()[0] as connection, connection.makefile("rb") as lines:
                hello = json.loads(lines.readline())
            return hello, program.communicate()[0]


async def serve_http() -> asyncio.Server:
    async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.readuntil(b"\r\n\r\n")
        writer.write(b"HTTP/1.1 204 No Content\r\n\r\n")
        writer.close()

    return await asyncio.start_server(answer, "127.0.0.1", 0)


def test_an_effect_starts_a_program_and_a_shell_command() -> None:
    async def start() -> list[object]:
        program = await asyncio.create_subprocess_exec(sys.executable, "-c", ECHO, stdin=PIPE, stdout=PIPE)
        shell = await asyncio.create_subprocess_shell("echo two", stdout=PIPE)
        outputs = [await program.communicate(b"one"), await shell.communicate()]
        return [*(output.decode().strip() for output, _ in outputs), program.returncode, shell.returncode]

    assert end_of_effect(start).get("value") == ["one", "two", 3, 0]


def test_a_refused_connection_does_not_hide_the_request_before_it() -> None:
    async def pay_and_notify() -> None:
        async with await serve_http() as bank, httpx.AsyncClient(trust_env=False, verify=False) as client:
            address = f"http://127.0.0.1:{bank.sockets[0].getsockname()[1]}"
            await client.post(f"{address}/pay", headers={"Connection": "close"})
            bank.close()
            await client.post(f"{address}/notify")

    error = end_of_effect(pay_and_notify)["error"]

    assert error["kind"] == "connect"
    assert "POST" in error["otherRequests"]


@on_each_loop
def test_a_large_stream_passes_through_a_process(loop: Any) -> None:
    async def echo() -> None:
        data = os.urandom(1_000_000)
        process = await asyncio.create_subprocess_exec(sys.executable, "-c", ECHO, stdin=PIPE, stdout=PIPE)
        assert (await process.communicate(data))[0] == data
        assert process.returncode == 3

    run(loop, echo())


@on_each_loop
def test_a_writer_waits_for_a_process_that_does_not_read_until_it_is_killed(loop: Any) -> None:
    async def fill() -> None:
        process = await asyncio.create_subprocess_exec(sys.executable, "-c", "import time; time.sleep(30)", stdin=PIPE)
        assert process.stdin is not None
        process.stdin.write(bytes(4_000_000))
        draining = asyncio.create_task(process.stdin.drain())
        await asyncio.sleep(0)
        assert not draining.done()
        process.kill()
        assert await process.wait() != 0
        await asyncio.gather(draining, return_exceptions=True)

    run(loop, fill())


@on_each_loop
def test_a_missing_program_raises_its_error(loop: Any) -> None:
    async def start() -> None:
        await asyncio.create_subprocess_exec("no-such-program")

    with pytest.raises(FileNotFoundError):
        run(loop, start())


def test_a_cancelled_start_leaves_no_process() -> None:
    class Watcher(asyncio.SubprocessProtocol):
        def process_exited(self) -> None:
            exited.set()

        def connection_made(self, transport: asyncio.BaseTransport) -> None:
            starting[0].cancel()

    exited = asyncio.Event()
    starting: list[asyncio.Task[Any]] = []

    async def start() -> None:
        starting.append(
            asyncio.create_task(asyncio.get_running_loop().subprocess_exec(Watcher, sys.executable, "-c", WAIT))
        )
        await exited.wait()
        await asyncio.wait(starting)

    run(WindowsLoop, start())

    assert starting[0].cancelled()


@on_each_loop
def test_a_library_watches_more_sockets_than_one_select_takes(loop: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    # Only Windows has that limit, and macOS allows a process only 256 descriptors.
    count = 600 if sys.platform == "win32" else 20
    if sys.platform != "win32":
        monkeypatch.setattr("coordination._windows._MAX_SOCKETS", 8)

    async def watch() -> None:
        running = asyncio.get_running_loop()
        readable: asyncio.Queue[bytes] = asyncio.Queue()
        with ExitStack() as stack:
            ends = [stack.enter_context(socket.socket(type=socket.SOCK_DGRAM)) for _ in range(count)]
            for end in ends:
                end.bind(("127.0.0.1", 0))
                running.add_reader(end, lambda one: readable.put_nowait(one.recv(9)), end)
                stack.callback(running.remove_reader, end)
            for end in (ends[0], ends[-1]):
                running.call_later(0.01, end.sendto, b"ready", end.getsockname())
                assert await readable.get() == b"ready"

    run(loop, watch())


def test_a_signal_wakes_a_loop_that_waits() -> None:
    async def wait() -> None:
        running, signalled = asyncio.get_running_loop(), asyncio.Event()
        previous = signal.signal(signal.SIGINT, lambda *_: running.call_soon_threadsafe(signalled.set))
        try:
            # Windows handles Ctrl+C in a thread of its own.
            threading.Timer(0.05, signal.raise_signal, [signal.SIGINT]).start()
            started = running.time()
            await signalled.wait()
            assert running.time() - started < 20
        finally:
            signal.signal(signal.SIGINT, previous)

    run(ActivationLoop if sys.platform == "win32" else WindowsLoop, wait())


def test_a_spawned_process_that_imports_the_main_file_does_not_serve(tmp_path: Path) -> None:
    _, output = start_program(tmp_path, SPAWNS="1")

    assert output.strip() == b"result 2"


def test_a_program_prints_utf8_whatever_the_code_page(tmp_path: Path) -> None:
    code_page = "import sys; sys.stdout.reconfigure(encoding='cp1252')"

    _, output = start_program(tmp_path, code_page, PRINTS="Müller €")

    assert output.strip() == "Müller €".encode()


def test_the_build_does_not_depend_on_line_ends(tmp_path: Path) -> None:
    first, second = (start_program(tmp_path, newline=end)[0]["build"] for end in ("\n", "\r\n"))

    assert first == second


@pytest.mark.parametrize("encoding", ["utf-8", "utf-16-le", "utf-16-be"])
def test_a_token_file_of_powershell_is_read(encoding: str, tmp_path: Path) -> None:
    file = tmp_path / "token"
    file.write_bytes("\ufeffsecret\r\n".encode(encoding))

    hello, _ = start_program(tmp_path, COORDINATION_GATEWAY_TOKEN="", COORDINATION_GATEWAY_TOKEN_FILE=str(file))

    assert hello["token"] == "secret"


@pytest.mark.parametrize("name", ["pathlib:PosixPath", "pathlib._local:PosixPath", "pathlib:WindowsPath"])
def test_a_recorded_path_is_the_same_on_every_system(name: str) -> None:
    path = Path("reports", "may.pdf")

    assert _values.record(path) == {"$python": "pathlib:PosixPath", "json": "reports/may.pdf"}
    assert _values.restore({"$python": name, "json": "reports/may.pdf"}) == path


class Upload(BaseModel):
    file: Path
    sizes: dict[Path, int]
    others: set[Path]
    text: str


@pytest.mark.parametrize(("defaults", "separator"), [({}, "/"), ({"defaults": "0.6"}, os.sep)])
def test_a_path_in_arguments_has_forward_slashes_from_the_defaults_07_on(defaults: Any, separator: str) -> None:
    path, written = Path("a", "b"), f"a{separator}b"

    @agent("upload.v1")
    async def upload(input: dict[str, str], ctx: Context) -> None:
        arguments = Upload(file=path, sizes={path: 1}, others={path}, text="a\\b")
        await ctx.effect("upload", "keyed", arguments, lambda key: asyncio.sleep(0))

    async def script(gateway: ScriptedGateway) -> None:
        [request] = await gateway.start({}, **defaults)
        assert request["args"] == {"file": written, "sizes": {written: 1}, "others": [written], "text": "a\\b"}

    play(upload, script)


def test_a_recorded_error_keeps_its_windows_code() -> None:
    error: Any = PermissionError(13, "The file is in use", "report.pdf")
    error.winerror = 32

    restored: Any = _thrown.restore(_thrown.describe(error), EffectFailure("failed", None, tool="delete"))

    assert (restored.winerror, restored.errno, restored.filename) == (32, 13, "report.pdf")


@pytest.mark.parametrize("name", ["bin", "bin/coordination"])
def test_the_command_is_found_without_its_extension_and_not_in_the_current_folder(
    name: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    command = tmp_path / "bin" / ("coordination.exe" if sys.platform == "win32" else "coordination")
    command.parent.mkdir()
    for file in (command, tmp_path / command.name):
        file.touch(mode=0o755)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("COORDINATION_BIN", str(tmp_path / name))

    assert Path(find_command()).samefile(command)


def test_a_failed_test_leaves_no_database(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    built = Path(__file__).parents[3] / "artifacts/bin/Coordination.Host/debug"
    monkeypatch.setenv("COORDINATION_BIN", os.environ.get("COORDINATION_BIN") or str(built))
    monkeypatch.setenv("TMP" if sys.platform == "win32" else "TMPDIR", str(tmp_path))

    @agent("echo.v1")
    async def echo(input: dict[str, str], ctx: Context) -> None:
        pass

    with pytest.raises(KeyError), TestHost([echo]):
        assert list(tmp_path.glob("coordination-*"))
        raise KeyError

    assert not list(tmp_path.glob("coordination-*"))
