"""The event loop on which agents run."""

import asyncio
import functools
import sys
import threading
import traceback
from collections.abc import Callable
from contextvars import Context, copy_context
from typing import Any, TypeVar, TypeVarTuple

from ._own_code import is_own, place_in_own_code
from ._scope import DURABLE_LIMIT, FROM_THREAD, SCOPE, TIME_LIMITS, Scope, StepTask, end_step, running_time_limits
from ._threads import ThreadJob
from .errors import PermanentFailure

if sys.platform == "win32":
    from ._windows import WindowsLoop as SystemLoop
else:
    from asyncio import SelectorEventLoop as SystemLoop

T = TypeVar("T")
Args = TypeVarTuple("Args")


class ActivationLoop(SystemLoop):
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
            TIME_LIMITS.set((*running_time_limits(), (timer, place_in_own_code())))
        return timer

    def create_task(self, coro: Any, **options: Any) -> asyncio.Task[Any]:
        scope = _scope_of(options.get("context"))
        # A call's tasks may outlive it: a connection pool starts its own at the first use.
        if not (scope and scope.is_step):
            return super().create_task(coro, **options)
        task = StepTask(coro, loop=self, **options)
        task.parent, task.scope = asyncio.current_task(self), scope
        scope.tasks.add(task)
        task.add_done_callback(scope.tasks.discard, context=Context())
        return task

    def run_in_executor(self, executor: Any, func: Callable[[*Args], T], *args: *Args) -> asyncio.Future[T]:
        scope = _scope_of(None)
        if scope and not scope.is_step and "adapter" in scope.start:
            scope.jobs.append(super().run_in_executor(executor, func, *args))
            return asyncio.shield(scope.jobs[-1])
        # A call's result is recorded, so only a step needs the same order of jobs in each execution.
        if not (scope and scope.is_step):
            return super().run_in_executor(executor, func, *args)
        _refuse_in_time_limit(scope)
        if "adapter" in scope.start:
            return ThreadJob(scope, executor, functools.partial(func, *args)).outcome
        submit = super().run_in_executor
        return scope.activity.in_order(Context().run(lambda: submit(executor, func, *args)))


def _refuse_in_time_limit(scope: Scope) -> None:
    """A job keeps the activation open, so no limit can end it. The jobs of libraries are short."""
    if (name := DURABLE_LIMIT.get()) is None or not scope.has("refusesThreadsInTimeouts"):
        return
    modules = (frame.f_globals.get("__name__") for frame, _ in traceback.walk_stack(None))
    if is_own(next(module for module in modules if module not in (__name__, "asyncio.threads"))):
        end_step(
            PermanentFailure(
                f"ctx.timeout({name!r}) cannot end the thread job at {place_in_own_code()}. "
                "Start the job in the function of ctx.read or ctx.effect."
            )
        )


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
