"""Keeps the process-wide state of `serve` out of a forked child."""

import os
import signal
import sys
import threading
from collections.abc import Callable, Mapping
from typing import Any

from ._scope import SCOPE
from ._worker import Worker


def detach_forks(worker: Worker, drain: Callable[..., None], handlers: Mapping[signal.Signals, Any]) -> None:
    """Give each fork the original `handlers` in place of `drain`, and no connection to the gateway."""
    if sys.platform == "win32":
        return
    forking = threading.local()
    is_detached = False

    def block_signals() -> None:
        # A signal that follows the fork at once must wait for the child's own handler.
        forking.mask = signal.pthread_sigmask(signal.SIG_BLOCK, handlers)

    def unblock_signals() -> None:
        signal.pthread_sigmask(signal.SIG_SETMASK, forking.mask)

    def detach() -> None:
        nonlocal is_detached
        SCOPE.set(None)
        for number, handler in handlers.items():
            if signal.getsignal(number) is drain:
                signal.signal(number, handler)
        # An open copy would hide the program's death. The descriptor stays taken, because the socket object closes it.
        if not is_detached and worker.descriptor >= 0:
            with open(os.devnull, "r+b") as nothing:
                os.dup2(nothing.fileno(), worker.descriptor, inheritable=False)
        is_detached = True
        unblock_signals()

    os.register_at_fork(before=block_signals, after_in_parent=unblock_signals, after_in_child=detach)
