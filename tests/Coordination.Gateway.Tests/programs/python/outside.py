"""The client of Outside.cs."""

import asyncio
import json


async def call(port: int, *request: str) -> str | None:
    reader, writer = await asyncio.open_connection("127.0.0.1", port)
    try:
        writer.write(json.dumps(request).encode() + b"\n")
        answer: str | None = json.loads(await reader.readline())
        return answer
    finally:
        writer.close()
