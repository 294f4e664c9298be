"""A user's tests of the agents, on the SDK's test host."""

from pathlib import Path

from openai import BadRequestError
from rentals import MODEL, SERVED, Line, Rental, provider, rent

from coordination import Budget, Caller, Calls, Context, Retry, agent, current_context, tool
from coordination.testing import Embeddings, ProviderError, Reply, RunFailed, TestHost, TokenCount, ToolCall


async def greet(name: str) -> str:
    """Use the context of whichever step calls it."""
    return f"{current_context().agent_type} greets {name}"


greeting = tool(greet, "pure")


@agent("tour.v1", calls=Calls(depth=3, runs=10))
async def tour(line: Line, ctx: Context) -> Line:
    """Use the provider's other routes, and two runs with settings."""
    assert ctx.caller and ctx.request_body
    results = [await greeting(name=ctx.caller.subject), ctx.request_body["page"]]
    results.append(len((await provider.embeddings.create(model=MODEL, input=line.text)).data[0].embedding))
    results.append((await provider.responses.input_tokens.count(model=MODEL, input=line.text)).input_tokens)
    try:
        await provider.chat.completions.create(model=MODEL, messages=[{"role": "user", "content": line.text}])
    except BadRequestError as error:
        results.append(error.code)
    receipt = await ctx.child(
        "bicycle",
        rent,
        Rental(name="voted"),
        compensate=True,
        locks=["bicycle/1"],
        retry=Retry(2),
        budget=Budget(usd=1),
    )
    await ctx.start(rent, Rental(name="started"), detached=True, key="next", deadline=3600)
    return Line(text=" ".join(str(result) for result in [*results, receipt.answer]))


SCRIPT: list[Reply] = [
    ToolCall("discount", {"cents": 900}),
    "No discount.",
    Embeddings([[0.5, 0.25]]),
    TokenCount(7),
    ProviderError(400, "too_long"),
]
CONSENSUS = Path(__file__).parent.parent / "consensus.json"

with TestHost([*SERVED, tour], defaults="0.6", models={"shop": SCRIPT}, consensus=CONSENSUS) as host:
    host.crash_at("reserve")
    run = host.submit(rent, Rental(name="stopped"))
    (question,) = host.questions(run)
    print("guard:", question.id.split(":")[0], host.shown(run, "stage", str))
    host.answer(run, question.id, False)
    receipt = host.run_to_end(run)
    print("receipt:", receipt.answer, *receipt.refusals, len(receipt.calls))

    run = host.submit(rent, Rental(name="cancelled"), timeout=600)
    host.cancel(run)
    try:
        host.run_to_end(run)
    except RunFailed as failure:
        print("undo:", failure.status, len(host.warnings(run)))

    turn = host.turn(tour, "ada", Line(text="hi"), caller=Caller("ada"), request_body={"page": "map"})
    print("tour:", host.run_to_end(turn).text)
