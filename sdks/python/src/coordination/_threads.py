"""Lets synchronous code in a thread of an adapter's step make requests, as a framework's plain functions must.

A thread job keeps its step's activation open, so nothing would answer a request that it waits for. Such a job
therefore counts as a series of jobs: each ends at a request, and the next begins with its result.
"""

import asyncio
import functools
import threading
from collections.abc import Callable, Coroutine
from concurrent.futures import Executor, Future
from contextvars import Context, ContextVar, copy_context
from typing import Any, TypeVar

from ._scope import AFTER, SCOPE, Scope, mistake

T = TypeVar("T")

_JOB: ContextVar["ThreadJob | None"] = ContextVar("coordination.thread_job", default=None)


class ThreadJob:
    """A function of a step that runs in a thread. The threads that it starts with its context belong to it."""

    def __init__(self, scope: Scope, executor: Executor | None, function: "functools.partial[Any]") -> None:
        self.scope = scope
        self.outcome: asyncio.Future[Any] = scope.loop.create_future()
        self._part: asyncio.Future[Callable[[], object]] | None = None
        self._requests = 0
        self._has_ended = False
        self._begin_part()
        own = copy_context()
        # `asyncio.to_thread` and LangChain run the function in a copy of the context that they have already made.
        copied = getattr(function.func, "__self__", None)
        for context in (own, copied) if isinstance(copied, Context) else (own,):
            context.run(_JOB.set, self)
        run = functools.partial(own.run, self._run, function)
        # A thread that waits for a model must not keep a pool's thread from a job that its step waits for.
        if executor is None:
            threading.Thread(target=run, name="coordination step", daemon=True).start()
        else:
            executor.submit(run)

    def pause(self, request: Callable[[], object]) -> None:
        self._requests += 1
        self._end_part(request)

    def resume(self) -> None:
        self._requests -= 1
        if not (self._requests or self._has_ended):
            self._begin_part()

    def _run(self, function: Callable[[], object]) -> None:
        try:
            settle: Callable[[], object] = functools.partial(self.outcome.set_result, function())
        except asyncio.CancelledError:
            settle = self.outcome.cancel
        except BaseException as error:
            settle = functools.partial(self.outcome.set_exception, error)
        _on_loop(self.scope, functools.partial(self._end, settle))

    def _end(self, settle: Callable[[], object]) -> None:
        self._has_ended = True
        self._end_part(lambda: self.outcome.done() or settle())

    def _begin_part(self) -> None:
        self._part = self.scope.loop.create_future()
        self.scope.activity.in_order(self._part).add_done_callback(lambda part: part.result()(), context=Context())

    def _end_part(self, then: Callable[[], object]) -> None:
        part, self._part = self._part, None
        if part:
            part.set_result(then)
        else:
            then()


def wait_for_step(code: Callable[[], Coroutine[Any, Any, T]], what: str) -> T:
    """Run asynchronous code in the scope of the calling thread, and wait for its result."""
    scope, job = SCOPE.get(), _JOB.get()
    if scope is None or scope.thread == threading.get_ident() or "adapter" not in scope.start:
        raise mistake(f"{what} must be awaited. Make the function an `async def`, and use `ainvoke` or `astream`.")
    job = job if job and job.scope is scope else None
    context = copy_context()
    ended: Future[asyncio.Task[T]] = Future()

    def begin() -> None:
        task = scope.loop.create_task(code(), context=context)
        task.add_done_callback(end, context=context)
        if scope.closed:
            task.cancel()

    def end(task: asyncio.Task[T]) -> None:
        if job:
            job.resume()
        ended.set_result(task)

    _on_loop(scope, functools.partial(job.pause, begin) if job else begin)
    task = ended.result()
    AFTER.set(context.get(AFTER, 0))
    return task.result()


def _on_loop(scope: Scope, callback: Callable[[], object]) -> None:
    if not scope.loop.is_closed():
        scope.loop.call_soon_threadsafe(callback, context=Context())
