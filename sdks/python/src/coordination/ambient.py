"""For clients, tools and a framework's agents that are defined at module level, and serve whichever step uses them."""

from collections.abc import Callable, Coroutine
from typing import Any, Unpack

from . import _models, _tools
from ._json import Duration
from ._scope import current_scope
from .context import Context
from .effects import EffectClass, EffectOptions


def current_context() -> Context:
    """Return the context of the step whose agent or function is running."""
    context: Context = current_scope().start["context"]
    return context


def model(backend: str, *, client: _models.ModelClient | None = None) -> dict[str, Any]:
    """Return the options for a model's client, as `Context.model` does."""
    return _models.client_options(backend, client)


def tool(
    function: Callable[..., object],
    effect_class: EffectClass = "irreversible",
    *,
    name: str | None = None,
    approval: _tools.Approval = False,
    assignee: str | None = None,
    default: tuple[Duration, bool] | None = None,
    **options: Unpack[EffectOptions],
) -> Callable[..., Coroutine[Any, Any, Any]]:
    """Wrap a function for a framework, as `Context.tool` does."""
    return _tools.declare(function, effect_class, name, approval, assignee, default, options, start=None)
