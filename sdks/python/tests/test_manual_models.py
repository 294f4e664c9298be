"""The examples of the guides to models, backends, budgets, the live feed, MCP tools and the HTTP API."""

import asyncio
import json
import os
import subprocess
import sys
import threading
from collections.abc import Awaitable, Callable, Iterator
from dataclasses import dataclass
from datetime import timedelta
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Any

import pytest
from agents import Agent, OpenAIChatCompletionsModel, Runner, Tool, function_tool, set_tracing_disabled
from openai import AsyncOpenAI, BadRequestError
from openai.types.chat import ChatCompletionMessageParam
from pydantic import BaseModel, Field

from coordination import Budget, Context, Contract, Model, agent
from coordination.client import ApiError, Client
from coordination.testing import ProviderError, Reply, RunFailed, TestHost, TestHostError, ToolCall

set_tracing_disabled(True)

ROOT = Path(__file__).parents[3]
COMMAND = os.environ.get("COORDINATION_BIN") or str(ROOT / "artifacts/bin/Coordination.Host/debug/coordination")


class Note(Model):
    text: str


class Audit(Model):
    chapters: int


class Patch(Model):
    usd: float
    tokens: int


class Complaint(Model):
    order: str
    text: str


class Shop:
    def __init__(self) -> None:
        self.charges: list[tuple[int, int]] = []
        self.marks: list[str] = []

    async def find(self, order: int) -> str:
        """Find an order."""
        return f"Order {order} costs 500 cents."

    async def charge(self, key: str, order: int, cents: int) -> str:
        assert key
        self.charges.append((order, cents))
        return "charged"


shop = Shop()


class Claim(BaseModel):
    cents: int = Field(ge=0)


async def read_claim(letter: str, ctx: Context) -> Claim | None:
    model = AsyncOpenAI(**ctx.model("openai"))
    answer = await model.chat.completions.parse(
        model="gpt-4o",
        messages=[
            {"role": "system", "content": "How much does the customer want back?"},
            {"role": "user", "content": letter},
        ],
        response_format=Claim,
    )
    return answer.choices[0].message.parsed


async def charge(order: int, cents: int, idempotency_key: str) -> str:
    """Charge the customer for an order."""
    return await shop.charge(idempotency_key, order, cents)


async def mark(order: int, status: str) -> None:
    """Set an order's status."""
    shop.marks.append(status)


async def talk(letter: str, ctx: Context) -> str:
    tools = [ctx.tool(shop.find, "pure"), ctx.tool(charge, "keyed", scope=["order"])]
    model = OpenAIChatCompletionsModel("gpt-4o", AsyncOpenAI(**ctx.model("openai")))
    clerk = Agent(name="clerk", model=model, tools=[function_tool(tool) for tool in tools])
    return str((await Runner.run(clerk, letter)).final_output)


async def offer(ctx: Context, *tools: Callable[..., object]) -> None:
    model = OpenAIChatCompletionsModel("gpt-4o", AsyncOpenAI(**ctx.model("openai")))
    await Runner.run(Agent(name="clerk", model=model, tools=[function_tool(tool) for tool in tools]), "Go on.")


SCHEMAS: list[Any] = [{"type": "function", "function": {"name": name}} for name in ("find", "charge")]


def tools_of(ctx: Context) -> dict[str, Callable[..., Awaitable[object]]]:
    return {"find": ctx.tool(shop.find, "pure"), "charge": ctx.tool(charge, "keyed", scope=["order"], approval=True)}


async def work(task: str, ctx: Context) -> str | None:
    model, tools = AsyncOpenAI(**ctx.model("openai")), tools_of(ctx)
    messages: list[Any] = await ctx.kept("messages", [{"role": "user", "content": task}])
    while True:
        answer = await model.chat.completions.create(model="gpt-4o", messages=messages, tools=SCHEMAS)
        message = answer.choices[0].message
        if not message.tool_calls:
            return message.content
        messages.append(message)
        for call in (one for one in message.tool_calls if one.type == "function"):
            result = await tools[call.function.name](**json.loads(call.function.arguments))
            messages.append({"role": "tool", "tool_call_id": call.id, "content": str(result)})
        if len(messages) > 130:
            messages.append({"role": "user", "content": "Summarize your work."})
            summary = await model.chat.completions.create(model="gpt-4o", messages=messages)
            text = summary.choices[0].message.content
            messages = [{"role": "user", "content": f"{task}\n\nYour work so far: {text}"}]
            await ctx.keep("messages", messages)


@agent("worker.v1")
async def worker(note: Note, ctx: Context) -> str | None:
    return await work(note.text, ctx)


@agent("reader.v1")
async def reader(note: Note, ctx: Context) -> Claim | None:
    return await read_claim(note.text, ctx)


@agent("talker.v1")
async def talker(note: Note, ctx: Context) -> str:
    return await talk(note.text, ctx)


@agent("repeater.v1")
async def repeater(note: Note, ctx: Context) -> None:
    charge_tool = ctx.tool(charge, "keyed", scope=["order"])
    mark_tool = ctx.tool(mark, "idempotent", scope=["order", "status"])
    await offer(ctx, charge_tool, mark_tool)


@agent("daily.v1")
async def daily(note: Note, ctx: Context) -> None:
    charge_tool = ctx.tool(charge, "keyed", scope=["order", "cents"], once_per=timedelta(days=1), backend="bank")
    await offer(ctx, charge_tool)


@agent("summary.v1")
async def summary(note: Note, ctx: Context) -> str | None:
    messages: list[ChatCompletionMessageParam] = [{"role": "user", "content": note.text}]
    model = AsyncOpenAI(**ctx.model("openai"))
    try:
        answer = await model.chat.completions.create(model="gpt-4o", messages=messages)
    except BadRequestError as error:
        if error.code != "context_length_exceeded":
            raise
        answer = await model.chat.completions.create(model="gpt-4.1", messages=messages)
    return answer.choices[0].message.content


async def read_chapter(chapter: int, ctx: Context) -> None:
    await ctx.read("chapter", {"number": chapter}, lambda: ctx.spent(usd=1))


@agent("thrifty.v1")
async def thrifty(audit: Audit, ctx: Context) -> int:
    done = 0
    while done < audit.chapters:
        left = await ctx.budget_left()
        if left.usd is not None and left.usd < 1:
            break
        done += 1
        await read_chapter(done, ctx)
    return done


async def run_coding_agent(task: Note) -> Patch:
    return Patch(usd=0.5, tokens=31_000)


@agent("fixer.v1")
async def fixer(task: Note, ctx: Context) -> Patch:
    async def code(key: str) -> Patch:
        patch = await run_coding_agent(task)
        ctx.spent(usd=patch.usd, tokens=patch.tokens)
        return patch

    patch = await ctx.effect("coder", "idempotent", task, code, returns=Patch, most_cost_usd=2)
    left = await ctx.budget_left()
    return Patch(usd=left.usd or 0, tokens=(left.tokens or 0) + patch.tokens)


@agent("assistant.v1", mcp=["mail"])
async def assistant(note: Note, ctx: Context) -> Note:
    tools: list[Tool] = [tool.for_openai_agents() for tool in await ctx.mcp_tools("mail")]
    model = OpenAIChatCompletionsModel("gpt-4o", AsyncOpenAI(**ctx.model("openai")))
    answer = await Runner.run(Agent(name="assistant", model=model, tools=tools), note.text)
    return Note(text=answer.final_output)


@agent("mailer.v1", mcp=["mail"])
async def mailer(note: Note, ctx: Context) -> str:
    return (await ctx.mcp("mail", "send", {"to": "ann"})).text


MAIL_SERVER = """
import json, sys

for line in sys.stdin:
    request = json.loads(line)
    params = request.get("params", {})
    result = {
        "initialize": {
            "protocolVersion": "2025-06-18",
            "capabilities": {"tools": {}},
            "serverInfo": {"name": "mail", "version": "1"},
        },
        "tools/list": {"tools": [{"name": "send", "inputSchema": {"type": "object", "properties": {"to": {}}}}]},
        "tools/call": {"content": [{"type": "text", "text": f"sent to {params.get('arguments', {}).get('to')}"}]},
    }.get(request["method"])
    if "id" in request:
        answer = {"result": result} if result else {"error": {"code": -32601, "message": "Unknown."}}
        print(json.dumps({"jsonrpc": "2.0", "id": request["id"], **answer}), flush=True)
"""


def charging(order: int, cents: int) -> ToolCall:
    return ToolCall("charge", {"order": order, "cents": cents})


def finding(order: int) -> ToolCall:
    return ToolCall("find", {"order": order})


def marking(status: str) -> ToolCall:
    return ToolCall("mark", {"order": 7, "status": status})


# The tests share a host, so each agent gets a backend of its own in place of `openai`.
SCRIPTS: dict[str, list[Reply]] = {
    "reader": ['{"cents": "many"}', '{"cents": 900}', "Sure!", "Sure!"],
    "talker": [ToolCall("find", {"order": 7}), charging(7, 500), "Charged."],
    "repeater": [
        *(charging(7, 500), charging(7, 500), charging(8, 500), charging(7, 700)),
        *(marking("open"), marking("closed"), marking("open"), "Done."),
    ],
    "daily": [charging(9, 100), "Done.", charging(9, 100), "Done."],
    "summary": [ProviderError(400, "context_length_exceeded", "Too long."), "In short."],
    "worker": [charging(1, 500), *map(finding, range(64)), "One is paid.", charging(2, 500), "Done."],
    "assistant": [ToolCall("mail_send", {"to": "bob"}), "Sent."],
}


@pytest.fixture(scope="module")
def host(tmp_path_factory: pytest.TempPathFactory) -> Iterator[TestHost]:
    folder = tmp_path_factory.mktemp("mcp")
    (folder / "mail.py").write_text(MAIL_SERVER)
    pin = [COMMAND, "mcp", "pin", "mail", "--owner", "messaging", "--", sys.executable, "mail.py"]
    subprocess.run(pin, cwd=folder, check=True, timeout=60)
    model = Context.model
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("COORDINATION_BIN", COMMAND)
        patch.setattr(Context, "model", lambda ctx, _: model(ctx, ctx.agent_type))
        with TestHost(
            [reader, talker, repeater, daily, summary, thrifty, fixer, assistant, mailer, worker],
            defaults="0.7",
            models=SCRIPTS,
            mcp=folder / "mcp.lock.json",
        ) as started:
            yield started


@pytest.fixture(autouse=True)
def no_charges() -> None:
    shop.charges.clear()


def last_prompt(host: TestHost, backend: str) -> str:
    return json.dumps(host.model_requests(backend)[-1]["messages"])


def test_an_answer_that_does_not_fit_is_repaired_once(host: TestHost) -> None:
    assert host.run_to_end(host.submit(reader, Note(text="Refund 900 cents."))) == Claim(cents=900)
    with pytest.raises(RunFailed, match="QUALITY_REJECTED"):
        host.run_to_end(host.submit(reader, Note(text="Hello.")))

    assert len(host.model_requests("reader")) == 4


def test_a_framework_calls_wrapped_tools_and_the_model_does_not_see_the_key(host: TestHost) -> None:
    assert host.run_to_end(host.submit(talker, Note(text="Charge order 7."))) == "Charged."

    assert shop.charges == [(7, 500)]
    assert "Order 7 costs 500 cents." in last_prompt(host, "talker")
    assert "idempotency_key" not in json.dumps(host.model_requests("talker"))


def test_a_long_loop_continues_at_its_summary_after_an_approval(host: TestHost) -> None:
    run = host.submit(worker, Note(text="Collect the debts."))

    for _ in range(2):
        host.answer(run, host.questions(run)[0].id, True)

    assert host.run_to_end(run) == "Done."
    assert shop.charges == [(1, 500), (2, 500)]
    assert len(host.model_requests("worker")) == 68
    assert "Your work so far: One is paid." in last_prompt(host, "worker")[:100]


def test_a_scope_decides_which_calls_of_a_model_are_equal(host: TestHost) -> None:
    host.run_to_end(host.submit(repeater, Note(text="")))

    assert (shop.charges, shop.marks) == ([(7, 500), (8, 500)], ["open", "closed", "open"])
    assert "IDEMPOTENCY_CONFLICT" in last_prompt(host, "repeater")


def test_a_second_run_cannot_repeat_a_charge_within_a_day(host: TestHost) -> None:
    for _ in range(2):
        host.run_to_end(host.submit(daily, Note(text="")))

    assert shop.charges == [(9, 100)]
    assert "IDEMPOTENCY_CONFLICT" in last_prompt(host, "daily")


def test_an_agent_catches_the_clients_own_error_and_asks_another_model(host: TestHost) -> None:
    assert host.run_to_end(host.submit(summary, Note(text="A long text."))) == "In short."
    assert [request["model"] for request in host.model_requests("summary")] == ["gpt-4o", "gpt-4.1"]


def test_an_agent_that_reads_what_is_left_ends_early(host: TestHost) -> None:
    assert host.run_to_end(host.submit(thrifty, Audit(chapters=3), budget=Budget(usd=2.5))) == 2
    assert host.run_to_end(host.submit(thrifty, Audit(chapters=3))) == 3


def test_a_paid_effect_needs_its_maximum_and_costs_what_it_reports(host: TestHost) -> None:
    run = host.submit(fixer, Note(text="Fix it."), budget=Budget(usd=3, tokens=100_000))
    assert host.run_to_end(run) == Patch(usd=2.5, tokens=100_000)

    held = host.submit(fixer, Note(text="Fix it."), budget=Budget(usd=1))
    with pytest.raises(TestHostError, match="budget"):
        host.run_to_end(held)
    host.cancel(held)


def test_a_pinned_tool_is_called_with_a_model_and_without_one(host: TestHost) -> None:
    assert host.run_to_end(host.submit(assistant, Note(text="Write to Bob."))) == Note(text="Sent.")
    assert "sent to bob" in last_prompt(host, "assistant")
    assert host.run_to_end(host.submit(mailer, Note(text=""))) == "sent to ann"


PROGRAM = """
from openai import AsyncOpenAI

from coordination import Backend, Context, agent, serve

@agent("support.v1")
async def support(complaint: dict, ctx: Context) -> str:
    ctx.show("cart", {"text": complaint["order"]})
    return f"{ctx.caller.subject} {await ctx.ask('confirm', 'Refund?', bool)}"

@agent("auditor.v1")
async def auditor(audit: dict, ctx: Context) -> float:
    return (await ctx.budget_left()).usd

@agent("order-check.v1")
async def check(order: dict, ctx: Context) -> dict:
    return {"account": f"of {order['order']}"}

class Bank:
    async def refund(self, key):
        pass

bank = Bank()

@agent("refund.v1")
async def refund(order: dict, ctx: Context) -> dict:
    model = AsyncOpenAI(**ctx.model("openai"))

    await ctx.effect("refund", "keyed", order, bank.refund, backend="bank")
    return order

@agent("writer.v1")
async def writer(note: dict, ctx: Context) -> None:
    model, messages = AsyncOpenAI(**ctx.model("openai")), [{"role": "user", "content": note["text"]}]
    async for part in await model.chat.completions.create(model="gpt-4o", messages=messages, stream=True):
        if part.choices:
            ctx.publish(part.choices[0].delta.content or "")

@agent("import.v1")
async def importer(file: dict, ctx: Context) -> None:
    await ctx.sleep(file["seconds"])

all_agents = [support, auditor, check, refund, writer, importer]
backends = [Backend("openai", tokens_per_minute=800_000), Backend("bank", max_concurrency=2)]
serve(all_agents, defaults="0.7", backends=backends)
"""

support = Contract("support.v1", Complaint, str)
auditor = Contract("auditor.v1", Audit, float)


class Provider(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(200)
        self.send_header("Content-Type", "text/event-stream")
        self.end_headers()
        for text, reason in [("Three ", None), ("sources", "stop")]:
            choice = {"index": 0, "delta": {"content": text}, "finish_reason": reason}
            self.wfile.write(f"data: {json.dumps({'choices': [choice]})}\n\n".encode())
        self.wfile.write(b"data: [DONE]\n\n")


@dataclass(frozen=True)
class Server:
    url: str
    token: str
    folder: Path

    def call(self, caller: Callable[[Client], Awaitable[None]]) -> None:
        async def connect() -> None:
            async with asyncio.timeout(60), Client(self.url, self.token) as client:
                await caller(client)

        asyncio.run(connect())


def command_output(folder: Path, *arguments: str) -> str:
    return subprocess.check_output([COMMAND, *arguments], cwd=folder, text=True, timeout=60)


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Server]:
    """`coordination serve` with a token, and with the manual's tools file."""
    folder = tmp_path_factory.mktemp("serve")
    pages = [(ROOT / "docs/guides" / name).read_text() for name in ["tools-file.md", "customers.md"]]
    entries = [entry for page in pages for entry in json.loads(page.split("```json")[1].split("```")[0])["tools"]]
    entries += [{"name": name, "description": name, "agentType": name} for name in ["auditor", "writer"]]
    entries += [entry | {"name": "import-chat", "conversation": True} for entry in entries if entry["name"] == "import"]
    (folder / "tools.json").write_text(json.dumps({"tools": entries}))
    (folder / "agent.py").write_text(PROGRAM)
    token = json.loads(command_output(folder, "tokens", "add", "shop", "--role", "operator", "--json"))["token"]
    provider = HTTPServer(("127.0.0.1", 0), Provider)
    threading.Thread(target=provider.serve_forever, args=[0.05], daemon=True).start()
    environment = os.environ | {
        "PYTHONPATH": str(ROOT / "sdks/python/src"),
        "Coordination__Api__TokensFile": "tokens.json",
        "Coordination__Api__ToolsFile": "tools.json",
        "COORDINATION_MODEL_OPENAI_URL": f"http://127.0.0.1:{provider.server_port}/v1",
    }
    serve = [
        COMMAND,
        "serve",
        "--database",
        "shop.db",
        "--urls",
        "http://127.0.0.1:0",
        "--",
        sys.executable,
        "agent.py",
    ]
    with (
        provider,
        subprocess.Popen(
            serve, cwd=folder, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        ) as process,
    ):
        try:
            started = next(line for line in process.stdout or [] if "HTTP API: " in line)
            yield Server(started.split("HTTP API: ")[1].split("/api/v1")[0], token, folder)
        finally:
            process.kill()
            provider.shutdown()


def test_a_client_starts_a_run_answers_it_and_gets_its_output(
    server: Server, capsys: pytest.CaptureFixture[str]
) -> None:
    url, token, complaint = server.url, server.token, Complaint(order="A-17", text="The cup arrived broken.")

    async def example() -> None:
        async with Client(url, token) as client:
            run = await client.start(support, complaint, key="ticket-1")
            for question in (await run.wait(timeout=60)).questions:
                await run.answer(question, True)
            print(await run.result(timeout=60))

    async def repeat(client: Client) -> None:
        run = await client.start(support, complaint, key="ticket-1")
        assert await run.shown("cart", Note) == Note(text="A-17")
        with pytest.raises(ApiError, match="LIMIT_REFUSED"):
            await client.start(support, complaint, budget=Budget(usd=5))

    asyncio.run(example())
    server.call(repeat)

    assert capsys.readouterr().out == "shop True\n"


def test_a_client_gives_a_run_its_budget(server: Server) -> None:
    async def example(client: Client) -> None:
        run = await client.start(auditor, Audit(chapters=7), budget=Budget(usd=5))
        assert await run.result() == 5

    server.call(example)


def test_an_entry_runs_a_plan_whose_effect_has_the_limit_of_its_backend(server: Server) -> None:
    async def example(client: Client) -> None:
        run = await client.start("refund_order", {"order": "A-17", "cents": 900})
        assert await run.result() == {"account": "of A-17", "cents": 900}

    server.call(example)

    # The worker reports a backend after its first call.
    listings = (command_output(server.folder, "backends", "list", "--database", "shop.db", "--json") for _ in range(20))
    assert any('"concurrency": 2' in listed for listed in listings)


def test_a_customers_runs_queue_by_its_label_and_do_not_delay_another_customer(server: Server) -> None:
    command_output(server.folder, "admission", "set", "key", "import/*", "--at-once", "1", "--database", "shop.db")

    async def example(client: Client) -> None:
        importer, file = "import", {"seconds": 3600}
        run = await client.start(importer, file, labels={"customer": "acme"})
        queued = await client.start(importer, {"seconds": 0}, labels={"customer": "acme"})
        other = await client.start(importer, {"seconds": 0}, labels={"customer": "globex"})

        await other.result()
        assert [wait.reason for wait in (await queued.state()).waits] == ["concurrency-limit"]
        await run.cancel()
        await queued.result()
        await (await client.turn("import-chat", "k", {"seconds": 0}, labels={"customer": "acme"})).result()
        with pytest.raises(ApiError, match="label 'customer'"):
            await client.start(importer, file)

    server.call(example)


def test_a_reader_has_what_an_agent_streams(server: Server) -> None:
    async def example(client: Client) -> None:
        run = await client.start("writer", {"text": "Why?"})
        texts: dict[object, str] = {}
        cursor = None
        async for event in run.events(after=cursor):
            key = (event.run_id, event.step_id, event.name)
            if event.kind == "text":
                texts[key] = texts.get(key, "") + (event.text or "")
            elif event.kind == "replaced":
                texts[key] = event.text or ""
            cursor = event.cursor

        assert texts == {(run.id, "call", "text"): "Three sources"}
        assert [event async for event in run.events(after=cursor)] == []

    server.call(example)
