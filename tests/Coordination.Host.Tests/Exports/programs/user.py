"""Uses the generated modules. It prints what each module makes of its samples, or serves the .NET contracts."""

import copy
import json
import sys
from datetime import UTC, date, datetime, timedelta, timezone
from pathlib import Path
from typing import Any, assert_type

from pydantic import TypeAdapter, ValidationError

import from_csharp
import from_python
import from_typescript
from coordination import Context, Contract, _values, agent, serve


@agent(from_csharp.shop)
async def shop(order: from_csharp.Order, ctx: Context) -> from_csharp.Receipt:
    pets = await ctx.child("pets", from_csharp.awkward_v2, order.parts[0])
    assert_type(pets, list[from_csharp.Cat | from_csharp.Dog])
    assert_type(order.list_, list[str | None])
    assert_type(order.date, date)
    return from_csharp.Receipt(part=order.parts[0], state=order.state)


def round_trip(contract: Contract[Any, Any], sample: object) -> object:
    adapter = TypeAdapter(contract.input)
    try:
        value = adapter.validate_json(json.dumps(sample))
    except ValidationError:
        return "refused"
    replayed = _values.restore(_values.record(copy.deepcopy(value)))
    return adapter.dump_python(replayed, mode="json", by_alias=True, warnings="error")


def built(sample: object) -> object:
    order = from_csharp.Order.model_validate(sample)
    order.at = datetime(2027, 1, 2, 3, 4, 5, 120_000, UTC)
    order.seen = datetime(2027, 1, 2, 3, 4, 0, 0, UTC)
    order.visits = [datetime(2027, 1, 2, 3, 4, 50, 0, timezone(timedelta(hours=-5)))]
    order.pet = from_csharp.Dog(name="Rex", friend=from_csharp.Cat(name="Tom", lives=1))
    return order.model_dump(mode="json", by_alias=True)


if sys.argv[1] == "serve":
    serve([shop])
else:
    samples = json.loads(Path(sys.argv[1]).read_bytes())
    contracts: dict[str, Contract[Any, Any]] = {
        "csharp": from_csharp.shop,
        "python": from_python.shop,
        "typescript": from_typescript.shop,
    }
    results = {owner: [round_trip(contract, one) for one in samples[owner]] for owner, contract in contracts.items()}
    print(json.dumps({**results, "built": built(samples["csharp"][0]), "agentType": from_csharp.shop.agent_type}))
