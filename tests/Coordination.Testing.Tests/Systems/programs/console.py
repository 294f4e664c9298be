"""Runs a command in a console of its own, as a person would, on Windows and on Unix.

The argument is a folder. Its `job.json` has the command, the variables and the folders for the path. The command's
streams go to `out` and `err`, and its exit code to `exit`. The file `interrupt` presses Ctrl+C, and `kill` kills the
command alone. An `interactive` job has a terminal instead of `out`. Only files work the same under Wine.
"""

import ctypes
import json
import os
import shutil
import signal
import subprocess
import sys
import threading
from contextlib import suppress
from pathlib import Path

OEM_CODE_PAGE = 437
CTRL_C_EVENT = 0


def open_console():
    if sys.platform == "win32":
        ctypes.windll.kernel32.SetConsoleCP(OEM_CODE_PAGE)
        ctypes.windll.kernel32.SetConsoleOutputCP(OEM_CODE_PAGE)
        # A CI runner's processes inherit the flag that ignores Ctrl+C.
        ctypes.windll.kernel32.SetConsoleCtrlHandler(None, False)
    else:
        os.setsid()
    signal.signal(signal.SIGINT, lambda *_: None)


def press_ctrl_c():
    if sys.platform == "win32":
        ctypes.windll.kernel32.GenerateConsoleCtrlEvent(CTRL_C_EVENT, 0)
    else:
        os.killpg(0, signal.SIGINT)


def open_terminal():
    if sys.platform == "win32":
        return os.open("CONIN$", os.O_RDWR), os.open("CONOUT$", os.O_RDWR)
    screen, terminal = os.openpty()
    threading.Thread(target=lambda: all(iter(lambda: os.read(screen, 4096), b"")), daemon=True).start()
    return terminal, terminal


def run(folder):
    job = json.loads((folder / "job.json").read_bytes())
    os.environ.update(job["variables"])
    for name, places in job["paths"].items():
        os.environ[name] = os.pathsep.join([*map(os.path.abspath, places), *filter(None, [os.environ.get(name)])])
    command = job["command"]
    is_line = isinstance(command, str)
    with open(folder / "out", "ab") as out, open(folder / "err", "ab") as err:
        source, target = open_terminal() if job["interactive"] else (subprocess.DEVNULL, out)
        process = subprocess.Popen(
            command if is_line else [shutil.which(command[0]), *command[1:]],
            shell=is_line,
            stdin=source,
            stdout=target,
            stderr=err,
        )
    actions = {"interrupt": press_ctrl_c, "kill": process.kill}
    while True:
        try:
            return process.wait(0.05)
        except subprocess.TimeoutExpired:
            for name in [name for name in actions if (folder / name).exists()]:
                with suppress(PermissionError):
                    (folder / name).unlink()
                    actions[name]()


if sys.platform == "win32" and len(sys.argv) == 2:
    sys.exit(subprocess.call([sys.executable, *sys.argv, "inside"], creationflags=subprocess.CREATE_NO_WINDOW))
open_console()
place = Path(sys.argv[1])
(place / "exit").write_text(f"{run(place)}\n")
