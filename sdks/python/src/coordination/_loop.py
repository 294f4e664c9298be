"""The event loop on which agents run."""

import asyncio
import functools
import threading
from collections.abc import Callable
from contextvars import Context, copy_context
from typing import Any, TypeVar, TypeVarTuple

from ._scope import FROM_THREAD, SCOPE, TIME_LIMITS, Scope, StepTask, running_time_limits

T = TypeVar("T")
Args = TypeVarTuple("Args")


class ActivationLoop(asyncio.SelectorEventLoop):
    """Notifies each scope of its callbacks, tasks and thread jobs. It overrides only public methods."""

    def call_soon(
        self, callback: Callable[[*Args], object], *args: *Args, context: Context | None = None
    ) -> asyncio.Handle:
        if scope := _scope_of(context):
            scope.activity.mark()
        return super().call_soon(_contained(callback, context), *args, context=context)

    def call_soon_threadsafe(
        self, callback: Callable[[*Args], object], *args: *Args, context: Context | None = None
    ) -> asyncio.Handle:
        if scope := _scope_of(context):
            if scope.thread == threading.get_ident():
                scope.activity.mark()
            elif context is None:
                # The thread's job keeps the activation open, so a request made for it would never be answered.
                context = copy_context()
                context.run(FROM_THREAD.set, True)
        return super().call_soon_threadsafe(_contained(callback, context), *args, context=context)

    def call_at(
        self, when: float, callback: Callable[[*Args], object], *args: *Args, context: Context | None = None
    ) -> asyncio.TimerHandle:
        timer = super().call_at(when, _contained(callback, context), *args, context=context)
        # Only its callback's name shows that a timer is a time limit.
        if _scope_of(context) and getattr(callback, "__name__", "") in ("_on_timeout", "_release_waiter"):
            TIME_LIMITS.set((*running_time_limits(), timer))
        return timer

    def create_task(self, coro: Any, **options: Any) -> asyncio.Task[Any]:
        scope = _scope_of(options.get("context"))
        # A call's tasks may outlive it: a connection pool starts its own at the first use.
        if not (scope and scope.is_step):
            return super().create_task(coro, **options)
        task = StepTask(coro, loop=self, **options)
        task.parent = asyncio.current_task(self)
        scope.tasks.add(task)
        task.add_done_callback(scope.tasks.discard, context=Context())
        return task

    def run_in_executor(self, executor: Any, func: Callable[[*Args], T], *args: *Args) -> asyncio.Future[T]:
        scope = _scope_of(None)
        # A call's result is recorded, so only a step needs the same order of jobs in each execution.
        if not (scope and scope.is_step):
            return super().run_in_executor(executor, func, *args)
        submit = super().run_in_executor
        return scope.activity.in_order(Context().run(lambda: submit(executor, func, *args)))


def _contained(callback: Callable[..., object], context: Context | None) -> Any:
    """asyncio lets `SystemExit` and `KeyboardInterrupt` of any task or callback end the loop, with all other steps."""
    scope = SCOPE.get() if context is None else context.get(SCOPE)
    return callback if scope is None else functools.partial(_run_contained, scope, callback)


def _run_contained(scope: Scope, callback: Callable[..., object], *args: object) -> None:
    try:
        callback(*args)
    except (SystemExit, KeyboardInterrupt) as error:
        scope.exit(error)


def _scope_of(context: Context | None) -> Scope | None:
    scope = SCOPE.get() if context is None else context.get(SCOPE)
    return None if scope is None or scope.closed else scope
