"""The tests call no provider, but its client does not start without a key."""

import os

os.environ["OPENAI_API_KEY"] = "unused"
os.environ["OPENAI_AGENTS_DISABLE_TRACING"] = "1"
