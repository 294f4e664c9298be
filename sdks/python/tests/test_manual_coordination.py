"""The examples of the guides to people, votes, containment, messages, locks, schedules, contracts and conversations.

Agents run on one test host. The client's examples call `coordination dev`, whose program is this file.
"""

import asyncio
import json
import os
import subprocess
import sys
from collections.abc import Awaitable, Callable, Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import httpx
import pytest
from openai import AsyncOpenAI

from coordination import (
    Budget,
    Context,
    Contract,
    Decision,
    Fact,
    Model,
    PastEffect,
    PermanentFailure,
    Vote,
    VoteQuestion,
    agent,
    contract,
    serve,
    voter,
)
from coordination.client import ApiError, Client, Question
from coordination.testing import RunFailed, TestHost

SDK = Path(__file__).parents[1]
COMMAND = os.environ.get("COORDINATION_BIN") or str(SDK / "../../artifacts/bin/Coordination.Host/debug/coordination")

CALLS: list[tuple[Any, ...]] = []


class Payout(Model):
    claim_id: str
    cents: int


class Receipt(Model):
    id: str


class Document(Model):
    text: str


class Facts(Model):
    cents: int


class Claim(Model):
    id: str = "c1"
    cents: int = 0
    invoice: Document = Document(text="0")


class ClaimResult(Model):
    outcome: str
    cents: int


class Booking(Model):
    claim_id: str
    cents: int
    receipt_id: str


class Line(Model):
    text: str


class Notes(Model):
    text: str = "Noted."
    count: int
    history: list[Any]


class Ticket(Model):
    customer: str
    order: str
    cents: int


class Transfer(Model):
    source: int
    target: int
    cents: int


class Fee(Model):
    id: int
    cents: int


class Account(Model):
    fees: int = 0


CLAIM = Contract("claim.v1", Claim, ClaimResult)
READER = Contract("reader.v1", Document, Facts)
PAYER = Contract("payer.v1", Payout, Receipt)
LEDGER = Contract("ledger.v1", Booking, str)


class Bank:
    async def pay(self, key: str, cents: int) -> str:
        CALLS.append(("pay", cents))
        return "r1"

    async def reverse(self, key: str, payment: str) -> None:
        CALLS.append(("reverse",))


class Ledger:
    async def move(self, key: str, transfer: Transfer, token: int | None) -> None:
        CALLS.append(("move", token))


bank, ledger = Bank(), Ledger()


async def refund(order: str, cents: int, idempotency_key: str) -> str:
    CALLS.append(("refund", order, cents))
    return "refunded"


async def list_orders(customer: str) -> dict[str, Any]:
    return {"orders": [{"id": f"{customer}-1", "totalCents": 900}]}


def redact(text: str) -> str:
    return text.replace("4711", "***")


@agent("approver.v1")
async def approver(payout: Payout, ctx: Context) -> str:
    approved = await ctx.ask(
        "approve", "Pay this claim?", bool, subject=payout, assignee="adjusters", default=(timedelta(days=10), False)
    )
    return "paid" if approved else "denied"


@agent("clerk.v1")
async def clerk(ticket: Ticket, ctx: Context) -> str:
    payment = ctx.tool(
        refund,
        "keyed",
        scope=["order"],
        approval=lambda cents: cents > 500,
        assignee="finance",
        default=(timedelta(days=2), False),
    )
    return str(await payment(ticket.order, ticket.cents))


@agent("desk.v1", contained=True, unguarded=["hours"])
async def desk(ticket: Ticket, ctx: Context) -> str:
    ctx.trust("customer", {"id": ticket.customer})
    own = Fact("customer", equal={"customer": "/id"})
    covered = Fact("order", equal={"order": "/id"}, at_most={"cents": "/totalCents"})
    lookup = ctx.tool(list_orders, "pure", requires=own, trusts={"order": "/orders/*"})
    payment = ctx.tool(refund, "keyed", scope=["order"], requires=covered, once_per=timedelta(days=365))
    await lookup(ticket.customer)
    return str(await payment(ticket.order, ticket.cents))


@voter("fraud")
async def fraud(question: VoteQuestion[Claim], ctx: Context) -> Vote:
    return Vote("pay" if question.subject.cents < 50_000 else "deny", rationale="The limit is 500.")


coverage, pricing = (voter(name)(fraud.function) for name in ("coverage", "pricing"))


@agent("cashier.v1")
async def cashier(claim: Claim, ctx: Context) -> None:
    await ctx.effect("pay", "keyed", claim, lambda key: bank.pay(key, claim.cents), tier="T1", decision=True)


@agent("claims.v1")
async def claims(claim: Claim, ctx: Context) -> str:
    payer = cashier
    vote = await ctx.vote("review", "claims", "Pay this claim?", ["pay", "deny"], subject=claim)
    if vote.choice != "pay":
        return "denied"
    await ctx.child("pay", payer, claim, decision=Decision("claims", "Pay?", allow="pay", others=["deny"]))
    return "paid"


@agent("listener.v1")
async def listener(line: Line, ctx: Context) -> list[str]:
    heard = []
    while message := await ctx.receive("note", str, timeout=timedelta(hours=1)):
        heard.append(message.payload)
    return heard


@agent("sender.v1")
async def sender(line: Line, ctx: Context) -> None:
    await ctx.send(line.text, "note", "From an agent")


@agent("bookkeeper.v1")
async def bookkeeper(transfer: Transfer, ctx: Context) -> None:
    await ctx.effect("transfer", "keyed", transfer, lambda key: ledger.move(key, transfer, ctx.fencing_token))
    await ctx.ask("done", "Is it done?", bool)


@agent("mover.v1")
async def mover(transfer: Transfer, ctx: Context) -> None:
    await ctx.child("move", bookkeeper, transfer, locks=["ledger/{/source}", "ledger/{/target}"])


@agent("fees.v1")
async def fees(fee: Fee, ctx: Context) -> Account:
    account = await ctx.record(f"account/{fee.id}", Account) or Account()
    account.fees += fee.cents
    ctx.set_record(f"account/{fee.id}", account)
    return account


@agent("opener.v1")
async def opener(fee: Fee, ctx: Context) -> dict[str, object] | None:
    before = await ctx.record(f"account/{fee.id}", dict[str, object])
    ctx.set_record(f"account/{fee.id}", {"owner": "ann"})
    return before


@agent(READER)
async def reader(document: Document, ctx: Context) -> Facts:
    return Facts(cents=int(document.text))


@agent(PAYER)
async def payer(payout: Payout, ctx: Context) -> Receipt:
    return Receipt(id=await ctx.effect("pay", "keyed", payout, lambda key: bank.pay(key, payout.cents)))


@payer.undo("pay", "keyed")
async def reverse(paid: PastEffect, key: str) -> None:
    await bank.reverse(key, paid.key)


@agent(LEDGER)
async def books(booking: Booking, ctx: Context) -> str:
    if booking.claim_id == "closed":
        raise PermanentFailure("The books are closed.")
    return booking.receipt_id


@agent(CLAIM)
async def settle(claim: Claim, ctx: Context) -> ClaimResult:
    facts = await ctx.child("invoice", READER, claim.invoice)
    receipt = await ctx.child("pay", PAYER, Payout(claim_id=claim.id, cents=facts.cents), compensate=True)
    await ctx.child("book", LEDGER, Booking(claim_id=claim.id, cents=facts.cents, receipt_id=receipt.id))
    return ClaimResult(outcome="paid", cents=facts.cents)


@agent("chat.v1")
async def chat(line: Line, ctx: Context) -> Line:
    ctx.conversation.append({"role": "user", "content": line.text})
    model = AsyncOpenAI(**ctx.model("main"))
    answer = await model.chat.completions.create(model="small", messages=ctx.conversation.history)
    ctx.conversation.append(answer.choices[0].message)
    return Line(text=answer.choices[0].message.content or "")


class PhotoLine(Line):
    photo_id: str


def data_url_of(owner: str | None, photo_id: str) -> str:
    return "data:image/jpeg;base64," + (owner or photo_id).ljust(7_000_000, "A")


@agent("viewer.v1")
async def viewer(line: PhotoLine, ctx: Context) -> list[int]:
    owner = ctx.caller.subject if ctx.caller else None
    url = await ctx.read("photo", line.photo_id, lambda: data_url_of(owner, line.photo_id), returns=str)
    ctx.conversation.append({"role": "user", "content": line.text})
    photo: Any = {"role": "user", "content": [{"type": "image_url", "image_url": {"url": url}}]}
    model = AsyncOpenAI(**ctx.model("main"))
    answer = await model.chat.completions.create(model="small", messages=[*ctx.conversation.history, photo])
    ctx.conversation.append(answer.choices[0].message)
    return [ctx.conversation.stored_bytes, ctx.conversation.limit_bytes]


@agent("notes.v1")
async def notes(line: Line, ctx: Context) -> Notes:
    ctx.conversation.include_interrupted(lambda request: redact(request["text"]))
    count = await ctx.conversation.state(int) or 0
    ctx.conversation.set_state(count + 1)
    if line.text.startswith("Ask"):
        await ctx.ask("confirm", "Are you sure?", bool)
    ctx.conversation.append(*({"role": "user", "content": word} for word in line.text.split()))
    if line.text == "Inside":
        await ctx.read("note", {}, lambda: ctx.conversation.append({"role": "assistant", "content": "Noted."}))
    if line.text == "Fail":
        await ctx.effect("pay", "keyed", {"cents": 5}, lambda key: bank.pay(key, 5))
        raise PermanentFailure("It has failed.")
    ctx.conversation.replace(ctx.conversation.history[-20:])
    return Notes(count=count, history=ctx.conversation.history)


@agent("report.v1")
async def report(query: Line, ctx: Context) -> str:
    """It asks twice, and then waits for a message."""
    answers = [await ctx.ask(f"approve-{number}", "Go on?", bool) for number in (1, 2)] if query.text == "Ask" else []
    note = await ctx.receive("note", str, timeout=60) if query.text == "Listen" else None
    return note.payload if note else str(answers)


@agent(chat.contract)
async def echo(line: Line, ctx: Context) -> Line:
    return line


CONSENSUS = """
{
  "voters": [{ "name": "coverage" }, { "name": "fraud" }, { "name": "pricing" }],
  "policies": [{ "name": "claims", "voters": ["coverage", "fraud", "pricing"] }]
}
"""

TOOLS: list[dict[str, object]] = [
    {"name": "report", "agentType": "report", "callerAnswers": ["approve"], "messages": ["note"]},
    {"name": "claim", "agentType": "claim"},
    {"name": "chat", "agentType": "chat", "conversation": True},
    {"name": "notes", "agentType": "notes", "chat": {"text": "/text", "reply": "/text"}, "callerAnswers": ["confirm"]},
    {"name": "fees", "agentType": "fees", "records": ["account/{/id}"]},
]


@pytest.fixture(autouse=True)
def no_calls() -> None:
    CALLS.clear()


@pytest.fixture(scope="module")
def host(tmp_path_factory: pytest.TempPathFactory) -> Iterator[TestHost]:
    path = tmp_path_factory.mktemp("policies") / "consensus.json"
    path.write_text(CONSENSUS)
    agents: list[Any] = [approver, clerk, desk, claims, cashier, coverage, fraud, pricing, listener, sender, mover]
    agents += [bookkeeper, fees, opener, settle, reader, payer, books, chat, notes]
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("COORDINATION_BIN", COMMAND)
        with TestHost(agents, defaults="0.7", consensus=path, models={"main": ["Hello.", "Ann."]}) as host:
            yield host


@pytest.fixture(scope="module")
def url(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    folder = tmp_path_factory.mktemp("dev")
    (folder / "tools.json").write_text(json.dumps({"tools": [tool | {"description": "A test."} for tool in TOOLS]}))
    command = [COMMAND, "dev", "--port", "0", "--tools", "tools.json", "--", sys.executable, __file__]
    environment = os.environ | {"PYTHONPATH": str(SDK / "src")}
    with subprocess.Popen(command, cwd=folder, env=environment, stdout=subprocess.PIPE, text=True) as dev:
        try:
            yield next(line.split()[1] for line in dev.stdout or () if "API:" in line)
        finally:
            dev.kill()


def with_client(url: str, use: Callable[[Client], Awaitable[None]]) -> None:
    async def main() -> None:
        async with asyncio.timeout(60), Client(url) as client:
            await use(client)

    asyncio.run(main())


def test_a_question_has_its_subject_and_assignee_and_a_default_that_must_precede_the_deadline(host: TestHost) -> None:
    payout = Payout(claim_id="c1", cents=5)
    answered, ignored = (host.submit(approver, payout, within=timedelta(days=11)) for _ in range(2))

    (asked,) = host.questions(answered)
    host.answer(answered, "approve", True)

    assert (asked.subject, asked.assignee) == ({"claimId": "c1", "cents": 5}, "adjusters")
    assert (host.run_to_end(answered), host.run_to_end(ignored)) == ("paid", "denied")
    with pytest.raises(RunFailed, match="CONTRACT_INVALID"):
        host.run_to_end(host.submit(approver, payout))


def test_only_a_large_refund_needs_an_approval(host: TestHost) -> None:
    small, approved, ignored = (
        host.submit(clerk, Ticket(customer="ann", order="A", cents=cents)) for cents in (500, 501, 502)
    )

    (asked,) = host.questions(approved)
    host.answer(approved, asked.id, True)

    assert (asked.id.startswith("approval:"), asked.assignee) == (True, "finance")
    assert [host.run_to_end(run) == "refunded" for run in (small, approved, ignored)] == [True, True, False]
    assert CALLS == [("refund", "A", 500), ("refund", "A", 501)]


def test_a_guard_stops_a_refund_above_the_total_and_a_permitted_one_is_made_once(host: TestHost) -> None:
    stopped = host.submit(desk, Ticket(customer="ann", order="ann-1", cents=901))
    (asked,) = host.questions(stopped)
    host.answer(stopped, asked.id, False)
    host.run_to_end(stopped)

    for _ in range(2):
        host.run_to_end(host.submit(desk, Ticket(customer="ann", order="ann-1", cents=900)))

    assert asked.id.startswith("unmatched-call:")
    assert CALLS == [("refund", "ann-1", 900)]


def test_the_voters_decide_and_the_payer_needs_their_decision(host: TestHost) -> None:
    assert host.run_to_end(host.submit(claims, Claim(cents=4_900))) == "paid"
    assert host.run_to_end(host.submit(claims, Claim(cents=90_000))) == "denied"
    with pytest.raises(RunFailed, match="ADMISSION_DENIED"):
        host.run_to_end(host.submit(cashier, Claim(cents=1)))

    assert CALLS == [("pay", 4_900)]


def test_a_run_receives_messages_in_order_and_skips_one_of_another_type(host: TestHost) -> None:
    run = host.submit(listener, Line(text=""))
    host.send(run, "note", "Use euros")
    host.send(run, "note", 17)
    host.run_to_end(host.submit(sender, Line(text=run.id)))

    assert host.run_to_end(run) == ["Use euros", "From an agent"]


def test_transfers_with_a_common_ledger_take_turns_and_have_rising_tokens(host: TestHost) -> None:
    first = host.submit(mover, Transfer(source=17, target=42, cents=500))
    assert host.questions(first)
    second = host.submit(mover, Transfer(source=42, target=99, cents=500))
    assert not host.questions(second)

    for run in (first, second):
        host.answer(run, "done", True)
        host.run_to_end(run)

    assert CALLS[0][1] < CALLS[1][1]


def test_fees_add_up_in_a_record_that_keeps_the_members_of_other_agents(host: TestHost) -> None:
    fee, records = Fee(id=17, cents=500), ["account/{/id}"]
    host.run_to_end(host.submit(opener, fee, records=records))

    for _ in range(2):
        host.run_to_end(host.submit(fees, fee, records=records))

    assert host.run_to_end(host.submit(opener, fee, records=records)) == {"fees": 1_000, "owner": "ann"}


def test_the_payout_is_reversed_if_the_booking_fails(host: TestHost) -> None:
    with pytest.raises(RunFailed, match="The books are closed"):
        host.run_to_end(host.submit(CLAIM, Claim(id="closed", invoice=Document(text="1250"))))

    assert CALLS == [("pay", 1_250), ("reverse",)]


def test_an_exported_file_takes_types_of_your_own(host: TestHost, tmp_path: Path) -> None:
    file = tmp_path / "reader.v1.json"
    file.write_text('{"name": "reader.v1", "input": {}, "output": {}}')

    assert host.run_to_end(host.submit(contract(file, Document, Facts), Document(text="7"))) == Facts(cents=7)


def test_an_agent_refuses_an_input_member_that_it_does_not_know(host: TestHost) -> None:
    class Priced(Document):
        currency: str | None = None

    newer = Contract("reader.v1", Priced, Facts)

    assert host.run_to_end(host.submit(newer, Priced(text="7"))) == Facts(cents=7)
    with pytest.raises(RunFailed, match="the member 'currency'"):
        host.run_to_end(host.submit(newer, Priced(text="7", currency="EUR")))


def test_the_model_of_a_second_turn_gets_the_first(host: TestHost) -> None:
    replies = [host.run_to_end(host.turn(chat, "ann", Line(text=text))).text for text in ("I am Ann.", "Who am I?")]

    assert replies == ["Hello.", "Ann."]
    prompt = host.model_requests("main")[1]["messages"]
    assert [message["content"] for message in prompt] == ["I am Ann.", "Hello.", "Who am I?"]


def test_a_history_has_a_text_once_and_none_of_a_fetched_picture(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("COORDINATION_BIN", COMMAND)
    with TestHost([viewer], defaults="0.7", models={"main": ["A cup.", "A pot."]}) as host:
        host.run_to_end(host.turn(viewer, "ann", PhotoLine(text="x" * 100_000, photo_id="p1")))

        stored, limit = host.run_to_end(host.turn(viewer, "ann", PhotoLine(text="And this?", photo_id="p2")))

        assert (stored // 1000, limit) == (100, 8 * 1024 * 1024)
        assert len(str(host.model_requests("main")[1])) > 7_100_000


def test_a_failed_turn_leaves_its_acts_but_not_its_state_and_a_turn_trims_the_history(host: TestHost) -> None:
    assert host.run_to_end(host.turn(notes, "ann", Line(text="word " * 25))).count == 0
    with pytest.raises(RunFailed):
        host.run_to_end(host.turn(notes, "ann", Line(text="Fail")))

    last = host.run_to_end(host.turn(notes, "ann", Line(text="Again")))

    assert (last.count, len(last.history)) == (1, 20)
    assert any(item["content"].startswith("[Called pay with") for item in last.history)


def test_a_turn_fails_if_a_function_that_a_replay_skips_changes_the_history(host: TestHost) -> None:
    with pytest.raises(RunFailed, match="history cannot be changed inside a tool, an effect or a read"):
        host.run_to_end(host.turn(notes, "bob", Line(text="Inside")))


def test_a_client_answers_questions_until_the_run_ends(url: str) -> None:
    def decide(question: Question) -> bool:
        return question.question_id == "approve-1"

    async def use(client: Client) -> None:
        run = await client.start(report, Line(text="Ask"))
        while questions := (await run.wait(timeout=300)).questions:
            await run.answer(questions[0], decide(questions[0]))
        assert await run.result() == "[True, False]"

    with_client(url, use)


def test_a_client_sends_only_the_messages_that_the_entry_lists(url: str) -> None:
    async def use(client: Client) -> None:
        run_id = (await client.start(report, Line(text="Listen"))).id
        with pytest.raises(ApiError):
            await client.run(run_id).send("other")
        await client.run(run_id).send("note", "Use euros", id="currency")
        assert await client.run(run_id).result() == "Use euros"

    with_client(url, use)


def test_a_client_stores_a_schedule_and_delays_a_run(url: str) -> None:
    async def use(client: Client) -> None:
        query, due_date = Line(text="{scheduledAt}"), datetime.now(UTC) + timedelta(days=1)
        await client.schedule(report, "nightly", query, cron="30 2 * * *", zone="Europe/Berlin")
        run = await client.start(report, query, start_at=due_date)

        assert (await client.get_schedule(report, "nightly")).zone == "Europe/Berlin"
        assert (await client.runs(report, schedule="nightly")).runs == []
        await client.delete_schedule(report, "nightly")
        state = await run.state()
        assert (state.status, state.ended_at) == ("running", None)

    with_client(url, use)


def test_a_client_submits_by_a_contract_and_an_entry_names_a_record(url: str) -> None:
    async def use(client: Client) -> None:
        claim = Claim(invoice=Document(text="1250"))
        run = await client.start(CLAIM, claim, key=claim.id, budget=Budget(usd=5))
        result = await run.result(timeout=60)

        assert result == ClaimResult(outcome="paid", cents=1_250)
        assert await client.run(run.id, ClaimResult).result() == result
        assert (await (await client.start(fees, Fee(id=1, cents=5))).result()).fees == 5

    with_client(url, use)


def test_a_client_sends_a_turn_once_for_each_id(url: str) -> None:
    async def use(client: Client) -> None:
        customer, line, message_id = "ann", Line(text="Hi"), "m1"
        turn = await client.turn(chat, customer, line, id=message_id)
        reply = await turn.result()

        assert (await client.turn(chat, customer, line, id=message_id)).id == turn.id
        assert [(one.input, one.reply) for one in await client.history(chat, customer)] == [(line, reply)]
        with pytest.raises(ApiError, match="KEY_CONFLICT"):
            await client.turn(chat, customer, Line(text="Other"), id=message_id)

    with_client(url, use)


def test_a_later_turn_gives_an_interrupted_message_its_text(url: str) -> None:
    for text in ("Ask about 4711", "Stop"):
        message = {"id": text, "role": "user", "parts": [{"type": "text", "text": text}]}
        body = {"id": "ann", "messages": [message]}
        httpx.post(f"{url}/agents/notes/chat", json=body, timeout=60, trust_env=False).raise_for_status()

    async def use(client: Client) -> None:
        interrupted, last = await client.history(notes, "ann")
        assert interrupted.status == "cancelled"
        assert last.reply and last.reply.history[0]["content"] == "Ask about ***"

    with_client(url, use)


if __name__ == "__main__":
    serve([report, settle, reader, payer, books, echo, notes, fees], defaults="0.7")
