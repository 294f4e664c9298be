"""The workloads without Coordination. Each line of standard input is a job."""

import asyncio
import json
import os
import sys
from collections import defaultdict

from openai import AsyncOpenAI
from work import Coding, Line, code, cut, reply


async def main() -> None:
    model = AsyncOpenAI(base_url=os.environ["BENCH_MODEL"], api_key="none")
    histories: defaultdict[str, list[dict[str, str]]] = defaultdict(list)
    print("ready", flush=True)
    for given in map(json.loads, sys.stdin):
        if "task" in given:
            job = Coding(**given)
            await code(job, model, {"read_file": cut, "apply_patch": cut}, job.first_state())
        else:
            line = Line(**given)
            history = histories[line.conversation]
            history.append({"role": "user", "content": line.text})
            history.append(await reply(model, history))
        print("done 1", flush=True)


asyncio.run(main())
