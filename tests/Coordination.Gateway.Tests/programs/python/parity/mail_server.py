"""An MCP server of the official SDK, whose tool reports to the test's outside systems."""

import sys
import uuid
from pathlib import Path

from mcp.server.fastmcp import FastMCP

sys.path.append(str(Path(__file__).parent.parent))
import outside

server = FastMCP("mail", log_level="ERROR")


@server.tool(structured_output=False)
async def send(port: int, to: str) -> str:
    """Send a mail."""
    await outside.call(port, "mail", to, str(uuid.uuid4()))
    return f"sent to {to}"


server.run()
