"""Tells the application's own code from its libraries, and finds the objects that this code can reach."""

import dis
import functools
import gc
import sys
import sysconfig
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from pathlib import Path
from types import CodeType, FunctionType, MappingProxyType, MethodType, ModuleType, SimpleNamespace

_HOLDERS = (dict, list, tuple, set, frozenset, deque, MappingProxyType, SimpleNamespace, MethodType, functools.partial)

_packages: set[str] = set()


def declare_own(module: str) -> None:
    """Count the package of a module that declares an agent as the application's, even if it is installed."""
    if (package := package_of(module)) != __package__:
        _packages.add(package)


def is_own(module: str | None) -> bool:
    package = package_of(module)
    return package in _packages or not _is_library(package)


def package_of(module: str | None) -> str:
    return (module or "builtins").partition(".")[0]


def place_in_own_code() -> str | None:
    """Return the file and the line of the innermost caller that belongs to the application."""
    frame = sys._getframe()
    while frame.f_back and not is_own(frame.f_globals.get("__name__")):
        frame = frame.f_back
    is_found = is_own(frame.f_globals.get("__name__"))
    return f"{Path(frame.f_code.co_filename).name}:{frame.f_lineno}" if is_found else None


@functools.cache
def _is_library(package: str) -> bool:
    if package in sys.stdlib_module_names or package == __package__:
        return True
    module = sys.modules.get(package)
    path = Path(getattr(module, "__file__", None) or next(iter(getattr(module, "__path__", ())), ""))
    return path.is_relative_to(sysconfig.get_path("stdlib")) or bool({"site-packages", "dist-packages"} & {*path.parts})


def reachable(root: object, is_framework: Callable[[str], bool]) -> Iterator[object]:
    """Yield the objects that a framework's object refers to, the nearest first.

    Frameworks keep sub-agents and tools in closures, and an application's functions name them as globals. The search
    follows both, and enters no other library's objects.
    """
    found, seen = deque([root]), {id(root): root}
    while found:
        value = found.popleft()
        yield value
        for other in _referents(value, is_framework):
            if gc.is_tracked(other) and id(other) not in seen:
                seen[id(other)] = other
                found.append(other)


def mentions(found: Iterable[object], function: Callable[..., object]) -> bool:
    """Whether some objects are this function, or functions that name it."""
    return any(
        one is function or (isinstance(one, FunctionType) and function.__name__ in _names_in(one.__code__))
        for one in found
    )


def _referents(value: object, is_framework: Callable[[str], bool]) -> list[object]:
    kind = type(value)
    if isinstance(value, FunctionType):
        return list(_used_by(value))
    if issubclass(kind, type):
        classes = [base for base in getattr(value, "__mro__", ()) if is_own(base.__module__)]
        return [member for base in classes for member in vars(base).values()]
    is_wrapper = kind in (staticmethod, classmethod, property) or kind.__module__ == "functools"
    is_entered = is_wrapper or is_own(kind.__module__) or is_framework(package_of(kind.__module__))
    return gc.get_referents(value) if is_entered or issubclass(kind, _HOLDERS) else []


def _used_by(function: FunctionType) -> Iterator[object]:
    for cell in function.__closure__ or ():
        with suppress(ValueError):
            yield cell.cell_contents
    if not is_own(function.__globals__.get("__name__")):
        return
    yield from (function.__defaults__, function.__kwdefaults__)
    namespaces = [function.__globals__]
    for namespace in namespaces:
        names = _names_in(function.__code__, are_global=namespace is function.__globals__)
        for value in (namespace[name] for name in sorted(set(names)) if name in namespace):
            if not isinstance(value, ModuleType):
                yield value
            elif is_own(value.__name__) and not any(vars(value) is known for known in namespaces):
                namespaces.append(vars(value))


def _names_in(code: CodeType, *, are_global: bool = False) -> Iterator[str]:
    """Yield the names of globals, and unless only those are wanted, of attributes."""
    loaded = (one.argval for one in dis.get_instructions(code) if one.opname == "LOAD_GLOBAL")
    yield from loaded if are_global else code.co_names
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _names_in(constant, are_global=are_global)
