"""Makes a forgotten `await` an error. Python only warns, and takes the unawaited call for true."""

from collections.abc import Callable, Coroutine, Generator
from functools import wraps
from typing import Any, TypeVar

from ._scope import SCOPE, mistake

Class = TypeVar("Class", bound=type)


class _Call(Coroutine[Any, Any, Any]):
    """A coroutine that its scope lists until it starts."""

    def __init__(self, name: str, coroutine: Coroutine[Any, Any, Any]) -> None:
        scope = SCOPE.get()
        self._problem = f"A call of the context was not awaited. Write `await ctx.{name}(...)`."
        self._coroutine = coroutine
        self._unawaited = {} if scope is None else scope.unawaited
        self._unawaited[self] = self._problem

    def __bool__(self) -> bool:
        raise mistake(self._problem)

    def __await__(self) -> Generator[Any, None, Any]:
        return self._started().__await__()

    def send(self, value: Any) -> Any:
        return self._started().send(value)

    def throw(self, *error: Any) -> Any:
        return self._started().throw(*error)

    def close(self) -> None:
        self._started().close()

    def _started(self) -> Coroutine[Any, Any, Any]:
        self._unawaited.pop(self, None)
        return self._coroutine


def must_await(*names: str) -> Callable[[Class], Class]:
    """Guard these methods of the decorated class. Their signatures stay as they are."""

    def guard(method: Callable[..., Coroutine[Any, Any, Any]]) -> Callable[..., _Call]:
        return wraps(method)(lambda *args, **options: _Call(method.__name__, method(*args, **options)))

    def decorate(owner: Class) -> Class:
        for name in names:
            setattr(owner, name, guard(getattr(owner, name)))
        return owner

    return decorate
