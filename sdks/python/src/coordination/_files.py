"""Reads the text files that a user names."""

import codecs
from pathlib import Path


def read_text(path: str) -> str:
    """Read UTF-8, or UTF-16 with a byte order mark, which Windows PowerShell writes."""
    content = Path(path).read_bytes()
    return content.decode("utf-16" if content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)) else "utf-8-sig")
