"""The documents team's agent, which the assessment team calls from .NET."""

import re
from decimal import Decimal
from pathlib import Path

from coordination import Context, Model, agent, contract, serve


class Document(Model):
    text: str


class Facts(Model):
    cents: int
    doubtful: bool


async def scan(text: str) -> Facts:
    """Stands in for an OCR service. It adds up the dollar amounts, and doubts whatever is handwritten."""
    amounts = re.findall(r"\$([0-9][0-9,]{0,11}(?:\.[0-9]{2})?)", text)
    dollars = sum(Decimal(amount.replace(",", "")) for amount in amounts)
    return Facts(cents=int(dollars * 100), doubtful="handwritten" in text.lower())


# `coordination contracts export` wrote this file from Claims.Contracts.
@agent(contract(Path(__file__).with_name("reader.v1.json")))
async def reader(document: Document, ctx: Context) -> Facts:
    return await ctx.read("scan", document, lambda: scan(document.text), returns=Facts)


if __name__ == "__main__":
    serve([reader], defaults="0.7")
