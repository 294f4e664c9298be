"""Runs the lines that a diff of the page "Make an existing agent durable" adds."""

import re
from pathlib import Path

import coordination

PAGE = Path(__file__).parents[4] / "docs/guides/existing-agent.md"


def faq(topic: str) -> str:
    """Answer a question."""
    return topic


def change_seat(seat: str) -> str:
    """Change the seat."""
    return seat


def refund(order: int) -> str:
    """Refund an order."""
    return "Refunded."


TOOLS = [faq, change_seat, refund]


def served_by(module, monkeypatch, **application):
    [diff] = [block for block in re.findall(r"```diff\n(.*?)```", PAGE.read_text(), re.S) if module in block]
    served = []
    monkeypatch.setattr(coordination, "serve", lambda agents, defaults: served.extend(agents))
    exec("\n".join(line[1:] for line in diff.splitlines() if line.startswith("+")), application)
    return served
