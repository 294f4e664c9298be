import ast
from collections.abc import Iterator
from graphlib import TopologicalSorter
from importlib.util import resolve_name
from pathlib import Path

SOURCE = Path(__file__).parents[1] / "src"
MODULES = {
    ".".join(path.relative_to(SOURCE).with_suffix("").parts).removesuffix(".__init__"): path
    for path in SOURCE.rglob("*.py")
}


def runtime_imports(node: ast.AST, package: str) -> Iterator[str]:
    """Yield the modules that the code imports outside `if TYPE_CHECKING`, including those inside functions."""
    if isinstance(node, ast.Import):
        yield from (alias.name for alias in node.names)
    elif isinstance(node, ast.ImportFrom):
        module = resolve_name("." * node.level + (node.module or ""), package)
        for alias in node.names:
            submodule = f"{module}.{alias.name}"
            yield submodule if submodule in MODULES else module
    elif isinstance(node, ast.If) and ast.unparse(node.test) in ("TYPE_CHECKING", "typing.TYPE_CHECKING"):
        for child in node.orelse:
            yield from runtime_imports(child, package)
    else:
        for descendant in ast.iter_child_nodes(node):
            yield from runtime_imports(descendant, package)


def test_the_modules_have_no_import_cycle_at_runtime() -> None:
    graph = {
        module: set(runtime_imports(ast.parse(path.read_bytes()), ".".join(path.parent.relative_to(SOURCE).parts)))
        for module, path in MODULES.items()
    }

    assert "coordination.context" in graph["coordination.agents"]
    # Raises a CycleError that lists the modules of the cycle.
    TopologicalSorter(graph).prepare()
