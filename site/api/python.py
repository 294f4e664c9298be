"""Writes the Python SDK's reference as Markdown, from what Griffe reads in its source.

Usage: python.py SOURCE_FOLDER OUTPUT_FOLDER
"""

import sys
from collections.abc import Iterator
from pathlib import Path
from textwrap import indent

import griffe

LINE_LENGTH = 88
PREFIXES = {griffe.ParameterKind.var_positional: "*", griffe.ParameterKind.var_keyword: "**"}


def code(text: str) -> str:
    """Return a fenced block."""
    return f"```python\n{text}\n```"


def list_item(name: str, text: str) -> str:
    """Return an item of a list."""
    return f"* `{name}`" + (f": {indent(text, '  ').lstrip()}" if text else "")


def parameters(function: griffe.Function) -> list[str]:
    """Return the parameters as they are declared, without `self`."""
    declared: list[str] = []
    previous = None
    for one in function.parameters:
        if one.name in ("self", "cls"):
            continue
        if previous is griffe.ParameterKind.positional_only and one.kind is not previous:
            declared.append("/")
        if one.kind is griffe.ParameterKind.keyword_only and not any(text.startswith("*") for text in declared):
            declared.append("*")
        prefix = PREFIXES.get(one.kind, "") if one.kind else ""
        annotation = f": {one.annotation}" if one.annotation else ""
        default = f" = {one.default}" if one.default is not None and not prefix else ""
        declared.append(prefix + one.name + annotation + default)
        previous = one.kind
    return [*declared, "/"] if previous is griffe.ParameterKind.positional_only else declared


def signature(head: str, function: griffe.Function, tail: str = "") -> str:
    """Return a call's form, with a line for each parameter if it is long."""
    listed = parameters(function)
    line = f"{head}({', '.join(listed)}){tail}"
    return (
        line if len(line) <= LINE_LENGTH else "".join([f"{head}(\n", *(f"    {one},\n" for one in listed), f"){tail}"])
    )


def declaration(item: griffe.Object) -> str:
    """Return what a reader needs of the source: overloads, bases, the constructor, or a type and a value."""
    if isinstance(item, griffe.Function):
        head = f"{'async ' if 'async' in item.labels else ''}def {item.name}"
        decorators = "".join(f"@{label}\n" for label in sorted(item.labels - {"async"}))
        return "\n\n".join(decorators + signature(head, one, f" -> {one.returns}") for one in item.overloads or [item])
    if isinstance(item, griffe.Class):
        bases = f"({', '.join(map(str, item.bases))})" if item.bases else ""
        constructor = item.members.get("__init__")
        call = f"\n\n{signature(item.name, constructor)}" if isinstance(constructor, griffe.Function) else ""
        return f"class {item.name}{bases}{call}"
    assert isinstance(item, griffe.Attribute)
    annotation = f": {item.annotation}" if item.annotation else ""
    # What a constructor assigns is no default.
    has_default = item.value is not None and item.labels != {"instance-attribute"}
    return item.name + annotation + (f" = {item.value}" if has_default else "")


def description(item: griffe.Object) -> Iterator[str]:
    """Yield the docstring's paragraphs, with sections such as `Args:` as lists."""
    for section in item.docstring.parse("google", warnings=False) if item.docstring else []:
        if isinstance(section, griffe.DocstringSectionText):
            yield section.value
        elif isinstance(section, griffe.DocstringSectionAdmonition):
            yield f"**{section.title}**\n\n{section.value.description}"
        else:
            yield f"**{section.kind.value.capitalize()}**"
            yield "\n".join(
                list_item(getattr(one, "name", "") or one.annotation, one.description) for one in section.value
            )


def entry(name: str, item: griffe.Object, level: int) -> Iterator[str]:
    """Yield the section about a name. A class has a list of its attributes, and a section for each method."""
    yield f"{'#' * level} {name}"
    yield code(declaration(item))
    yield from description(item)
    if not isinstance(item, griffe.Class):
        return
    members = [target(one) for key, one in item.all_members.items() if key[0] != "_" and key != "model_config"]
    if attributes := [one for one in members if one.is_attribute]:
        yield "\n".join(list_item(declaration(one), "\n\n".join(description(one))) for one in attributes)
    for method in (one for one in members if not one.is_attribute):
        yield from entry(f"{name}.{method.name}", method, level + 1)


def target(member: griffe.Object | griffe.Alias) -> griffe.Object:
    """Return the definition of a name that may be imported or inherited."""
    return member.final_target if isinstance(member, griffe.Alias) else member


def main(source: Path, output: Path) -> None:
    """Write a page for each module that has `__all__`, and a list of them."""
    package = griffe.load("coordination", search_paths=[source], allow_inspection=False)
    assert isinstance(package, griffe.Module)
    output.mkdir(parents=True)
    index = ["# Python API\n", "The modules of the package `coordination-agents`:\n"]
    for module in (package, *package.modules.values()):
        if module.is_alias or not module.exports:
            continue
        names = sorted((str(name) for name in module.exports if not str(name).startswith("_")), key=str.lower)
        blocks = [f"# {module.path}", *description(module)]
        blocks += (block for name in names for block in entry(name, target(module[name]), 2))
        (output / f"{module.path}.md").write_text("\n\n".join(blocks) + "\n", encoding="utf-8")
        index.append(f"* [{module.path}]({module.path}.md): {blocks[1].splitlines()[0]}")
    (output / "README.md").write_text("\n".join(index) + "\n", encoding="utf-8")


if __name__ == "__main__":
    main(Path(sys.argv[1]), Path(sys.argv[2]))
