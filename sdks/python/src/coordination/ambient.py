"""For clients, tools and a framework's agents that are defined at module level, and serve whichever step uses them."""

from collections.abc import Callable, Coroutine
from typing import Any, TypeAlias, Unpack, overload

from . import _models, _tools
from ._json import Duration
from ._scope import current_scope
from .checks import AnswerCheck
from .context import Context
from .effects import EffectClass, EffectOptions

_Wrapped: TypeAlias = Callable[..., Coroutine[Any, Any, Any]]


def current_context() -> Context:
    """Return the context of the step whose agent or function is running."""
    context: Context = current_scope().start["context"]
    return context


def model(
    backend: str, *, client: _models.ModelClient | None = None, check: AnswerCheck | None = None
) -> dict[str, Any]:
    """Return the options for a model's client, as `Context.model` does. Outside a worker, it calls the provider."""
    return _models.client_options(backend, client, check)


@overload
def tool(
    function: Callable[..., object],
    effect_class: EffectClass = "irreversible",
    *,
    name: str | None = None,
    approval: _tools.Approval = False,
    assignee: str | None = None,
    default: tuple[Duration, bool] | None = None,
    **options: Unpack[EffectOptions],
) -> _Wrapped: ...
@overload
def tool(
    function: EffectClass,
    *,
    name: str | None = None,
    approval: _tools.Approval = False,
    assignee: str | None = None,
    default: tuple[Duration, bool] | None = None,
    **options: Unpack[EffectOptions],
) -> Callable[[Callable[..., object]], _Wrapped]: ...
def tool(
    function: Callable[..., object] | EffectClass,
    effect_class: EffectClass = "irreversible",
    *,
    name: str | None = None,
    approval: _tools.Approval = False,
    assignee: str | None = None,
    default: tuple[Duration, bool] | None = None,
    **options: Unpack[EffectOptions],
) -> _Wrapped | Callable[[Callable[..., object]], _Wrapped]:
    """Wrap a function for a framework, as `Context.tool` does, or decorate one: `@tool("pure")`.

    Outside a worker, the wrapper calls the function at once, with a fresh key. It refuses if the tool has an approval,
    a decision, a guard or `once_per`.
    """
    if isinstance(function, str):
        return lambda decorated: _tools.declare(decorated, function, name, approval, assignee, default, options, None)
    return _tools.declare(function, effect_class, name, approval, assignee, default, options, start=None)
