"""A support desk of OpenAI Agents, which is contained or has no declarations. DeskAgent.cs is the same program."""

import sys
from datetime import timedelta
from pathlib import Path

import agents
from openai import AsyncOpenAI

from coordination import Context, Fact, Model, agent, serve

sys.path.append(str(Path(__file__).parent.parent))
import outside

agents.set_tracing_disabled(True)


class Ticket(Model):
    port: int
    customer: str
    texts: list[str]
    extra: str = ""


class Order(Model):
    id: str
    total_cents: int
    items: list[str]


class Orders(Model):
    orders: list[Order]


def hours() -> str:
    return "9 to 5"


def extra() -> str:
    return "anything"


async def support(ticket: Ticket, ctx: Context) -> str:
    async def list_orders(customer: str) -> Orders:
        return Orders.model_validate_json(await outside.call(ticket.port, "orders", customer, ""))

    async def refund(order: str, cents: int, idempotency_key: str) -> str | None:
        return await outside.call(ticket.port, "refund", f"{order} {cents}", idempotency_key)

    async def refund_items(items: list[str], cents: int, idempotency_key: str) -> str | None:
        return await outside.call(ticket.port, "part", f"{items[0]} {cents}", idempotency_key)

    async def fetch(url: str) -> str | None:
        return await outside.call(ticket.port, "fetch", url, "")

    async def mail(to: str, idempotency_key: str) -> str | None:
        return await outside.call(ticket.port, "mail", to, idempotency_key)

    if ctx.agent_type == "desk":
        ctx.trust("customer", {"id": ticket.customer})
        own = Fact("customer", equal={"customer": "/id"})
        covered = Fact("order", equal={"order": "/id"}, at_most={"cents": "/totalCents"})
        lookup = ctx.tool(list_orders, "pure", requires=own, trusts={"order": "/orders/*"})
        payment = ctx.tool(refund, "keyed", scope=["order"], requires=covered, once_per=timedelta(days=365))
        listed = Fact("order", equal={"items": "/items"}, at_most={"cents": "/totalCents"})
        part = ctx.tool(refund_items, "keyed", scope=["items", "cents"], requires=listed, once_per=timedelta(days=365))
        ctx.trust("page", {"url": "https://shop.example/faq"})
        web = ctx.tool(fetch, "pure", requires=Fact("page", equal={"url": "/url"}, otherwise="refuse"))
        post = ctx.tool(mail, "keyed", scope=["to"], requires=Fact("caller", equal={"to": "/claims/email"}))
    else:
        lookup = ctx.tool(list_orders, "pure")
        payment = ctx.tool(refund, "keyed", scope=["order"])
        part = ctx.tool(refund_items, "keyed", scope=["items", "cents"])
        web, post = ctx.tool(fetch, "pure"), ctx.tool(mail, "keyed", scope=["to"])
    tools = [agents.function_tool(one) for one in (lookup, payment, part, web, post, ctx.tool(hours, "pure"))]
    match ticket.extra:
        case "wrapped":
            tools.append(agents.function_tool(ctx.tool(extra, "pure")))
        case "plain":
            tools.append(agents.function_tool(extra))
        case "provider":
            tools.append(agents.WebSearchTool())
    model = agents.OpenAIResponsesModel("first", AsyncOpenAI(**ctx.model("main")))
    for number in range(await ctx.kept("round", 0), len(ticket.texts)):
        await agents.Runner.run(agents.Agent(name="desk", model=model, tools=tools), ticket.texts[number])
        await ctx.keep("round", number + 1)
    return "Done."


contained = agent("desk.v1", contained=True, unguarded=["hours"])(support)

serve([contained, agent("open-desk.v1")(support)], defaults="0.7")
