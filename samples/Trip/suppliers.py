"""Stands in for a bank, a hotel, a car rental and an airline. Each acts once for a key, and writes to one file."""

from pathlib import Path

from coordination import PermanentFailure

LEDGER = Path("ledger.txt")
OPENING_BALANCE = 300_000


def _entries() -> list[list[str]]:
    return [line.split("\t") for line in LEDGER.read_text().splitlines()] if LEDGER.exists() else []


async def post(key: str, action: str, subject: str, cents: int = 0) -> None:
    if (action, subject) == ("flight", "Atlantis"):
        raise PermanentFailure("No airline flies to Atlantis.")
    if all(entry[-1] != key for entry in _entries()):
        with LEDGER.open("a") as ledger:
            print(action, " ".join(subject.split()), cents, key, sep="\t", file=ledger)


async def balance(account: str) -> int:
    signs = {"pay": -1, "refund": 1}
    changes = (signs.get(action, 0) * int(cents) for action, subject, cents, _ in _entries() if subject == account)
    return OPENING_BALANCE + sum(changes)
