"""A tool's subprocess. It connects to the test, and pays when the test sends a byte. The test sees it die."""

import socket
import sys
from pathlib import Path

with socket.create_connection(("127.0.0.1", int(sys.argv[1]))) as test:
    print("connected", flush=True)
    if test.recv(1):
        Path("paid.txt").write_bytes(b"paid")
