"""A local provider of Chat Completions, whose answer depends only on the request."""

import json
import random
import re
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from coordination.testing import ToolCall


class Provider(ThreadingHTTPServer):
    def __init__(self, decide):
        super().__init__(("127.0.0.1", 0), Handler)
        self.decide = decide
        self.requests, self.replies, self.headers = [], [], []
        self.url = f"http://127.0.0.1:{self.server_port}/v1"

    def __enter__(self):
        threading.Thread(target=self.serve_forever, kwargs={"poll_interval": 0.01}, daemon=True).start()
        return self

    def __exit__(self, *error):
        self.shutdown()
        self.server_close()


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["content-length"])))
        reply = self.server.decide(body)
        self.server.requests.append(body)
        self.server.replies.append(reply)
        self.server.headers.append({name.lower(): value for name, value in self.headers.items()})
        name = f"{random.Random(json.dumps(body['messages'])).getrandbits(48):x}"
        message = {"role": "assistant", "content": reply if isinstance(reply, str) else None}
        if not isinstance(reply, str):
            message["tool_calls"] = [
                {
                    "index": index,
                    "id": f"call_{name}_{index}",
                    "type": "function",
                    "function": {"name": call.name, "arguments": json.dumps(call.arguments)},
                }
                for index, call in enumerate(reply)
            ]
        choice = {"index": 0, "finish_reason": "stop" if isinstance(reply, str) else "tool_calls"}
        answer = {"id": f"chat-{name}", "model": "m", "created": 1}
        if body.get("stream"):
            chunk = answer | {"object": "chat.completion.chunk", "choices": [choice | {"delta": message}]}
            self.send("text/event-stream", f"data: {json.dumps(chunk)}\n\ndata: [DONE]\n\n")
        else:
            whole = answer | {"object": "chat.completion", "choices": [choice | {"message": message}]}
            self.send("application/json", json.dumps(whole))

    def send(self, media_type, text):
        self.send_response(200)
        self.send_header("content-type", media_type)
        self.send_header("content-length", str(len(text.encode())))
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *args):
        pass


def by_chance(body):
    """Call some of the offered tools, each with a number `n` that no other call has, or end the turn."""
    messages = comparable(body)["messages"]
    chance = random.Random(json.dumps(messages))
    since_user = next(index for index, one in enumerate(reversed(messages)) if one["role"] == "user")
    offered = [tool["function"] for tool in body.get("tools", [])]
    if not offered or since_user > 5 or chance.random() < 0.2:
        return f"Answer {chance.randrange(1000)}."
    chosen = chance.choices(offered, k=chance.choice([1, 1, 2, 3]))
    # A handoff ends an answer, and the requests of two sub-agents would reach a script in either order.
    chosen = next(([tool] for tool in chosen if not tool["name"].startswith("tool_")), chosen)
    values = {"integer": lambda: chance.randrange(10**9), "string": lambda: f"text {chance.randrange(10**9)}"}
    return [
        ToolCall(tool["name"], {name: values[kind["type"]]() for name, kind in parameters(tool).items()})
        for tool in chosen
    ]


def parameters(tool):
    return tool["parameters"].get("properties", {})


def comparable(body):
    """Remove what the provider itself has chosen: the ids of calls, and its spelling of their arguments."""
    body, ids = json.loads(json.dumps(body)), {}
    body.pop("stream_options", None)
    for message in body["messages"]:
        for call in message.get("tool_calls", []):
            call["id"] = ids.setdefault(call["id"], len(ids))
            call["function"]["arguments"] = json.loads(call["function"]["arguments"])
        if "tool_call_id" in message:
            message["tool_call_id"] = ids[message["tool_call_id"]]
            message["content"] = re.sub(r"with id call_\w+", "", message["content"])
    return body
