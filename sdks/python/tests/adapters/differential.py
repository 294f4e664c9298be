"""Runs generated applications directly and through an adapter, and compares what the provider and the tools see.

An application has `turns`, `log`, `questions`, `run_directly()`, which returns each reply, and `durable(name)`.
"""

import asyncio
import difflib
import functools
import itertools
import json
import os
import random
import signal
import subprocess
import sys
import time
from pathlib import Path

import httpx
from provider import Provider, by_chance, comparable

from coordination import serve
from coordination.adapters import Prompt
from coordination.testing import TestHost

FIRST = int(os.environ.get("COORDINATION_SEED", "0"))
PROGRAMS = int(os.environ.get("COORDINATION_PROGRAMS", "8"))


def verdict(arguments):
    return arguments["n"] % 3 != 0


def numbers_in(value):
    if isinstance(value, dict):
        return [value] if "n" in value else [found for member in value.values() for found in numbers_in(member)]
    return [found for item in value for found in numbers_in(item)] if isinstance(value, list) else []


def compare_under_suspensions(application, *, suspends):
    """A suspension at every call takes quadratic time, so a quarter of the applications get one."""
    with Provider(by_chance) as provider:
        seeds, direct, replies, requests, answers = [], [], [], [], []
        for seed in (seed for seed in range(FIRST, FIRST + PROGRAMS) if (seed % 4 == 1) == suspends):
            one, before = application(seed, provider.url), len(provider.requests)
            texts = asyncio.run(one.run_directly())
            if has_repeats(one.log):
                del provider.requests[before:], provider.replies[before:]
                continue
            seeds.append(seed)
            direct.append(one)
            replies.append(texts)
            requests.append([comparable(body) for body in provider.requests[before:]])
            answers.append(provider.replies[before:])
        ported = [application(seed, provider.url) for seed in seeds]
    agents = [one.durable(f"app-{seed}.v1") for seed, one in zip(seeds, ported, strict=True)]
    with TestHost(agents, models={"local": provider.replies}, suspend_at_every_call=suspends) as host:
        for index, (seed, agent) in enumerate(zip(seeds, agents, strict=True)):
            before = len(host.model_requests("local"))
            for name in crashes(seed, direct[index].log, answers[index]):
                host.crash_at(name, "before")
            texts = [take_turn(host, agent, text) for text in ported[index].turns]

            sent = [comparable(body) for body in host.model_requests("local")[before:]]
            assert_same(sent, requests[index], seed)
            assert_same(sorted(ported[index].log), sorted(direct[index].log), seed)
            assert_same(texts, replies[index], seed)
    assert any(one.log for one in direct)


def has_repeats(log):
    """After an interrupt, LangGraph by itself repeats a call that was running beside it. Such a run is no oracle."""
    return len({call[:2] for call in log}) < len(log)


def assert_same(ported, direct, seed):
    for one, other in itertools.zip_longest(ported, direct):
        lines = [json.dumps(value, indent=1, sort_keys=True).splitlines() for value in (other, one)]
        assert one == other, "\n".join(
            [f"Seed {seed}:", *difflib.unified_diff(*lines, "direct", "ported", lineterm="")]
        )


def crashes(seed, log, answers):
    """A crash also interrupts the other calls of its answer, which would then rightly be repeated or in doubt."""
    parallel = {call.name for calls in answers if isinstance(calls, list) and len(calls) > 1 for call in calls}
    # A call that refuses when it is repeated after a crash is in doubt too.
    refusing = {name for name, n, _ in log if n % 4 == 0}
    names = sorted({name for name, *_ in log} - parallel - refusing)
    return random.Random(seed).sample(names, min(len(names), 1))


def take_turn(host, agent, text):
    run = host.turn(agent, "ana", Prompt(prompt=text))
    for _ in range(100):
        if not (questions := host.questions(run)):
            host.advance(120)
            if not (questions := host.questions(run)):
                break
        asked = questions[0]
        is_in_doubt = asked.id.startswith("effect:")
        host.answer(
            run, asked.id, {"verdict": "did-not-happen"} if is_in_doubt else verdict(numbers_in(asked.subject)[0])
        )
    reply = host.run_to_end(run).text
    assert host.warnings(run) == []
    return reply


def compare_under_kills(application, command, folder):
    """The real command serves a program that is killed at a question, and inside a keyed tool."""
    with Provider(by_chance) as provider:
        for seed in itertools.count():
            direct, provider.requests = application(seed, provider.url), []
            replies = asyncio.run(direct.run_directly())
            has_keyed = any(name.endswith("keyed") for name, *_ in direct.log)
            if len(replies) > 1 and direct.questions and has_keyed:
                break
        requests, provider.requests = provider.requests, []
        program = f"import differential, {application.__module__} as m; differential.serve_mortal(m, {seed})"
        environment = os.environ | {
            "PYTHONPATH": os.pathsep.join([os.environ["PYTHONPATH"], str(Path(__file__).parent)]),
            "COORDINATION_MODEL_LOCAL_URL": provider.url,
            "PROVIDER": provider.url,
        }
        arguments = [command, "dev", "--port", "0", "--", sys.executable, "-c", program]
        with subprocess.Popen(arguments, cwd=folder, env=environment, stdout=subprocess.PIPE, text=True) as dev:
            try:
                api = next(line for line in dev.stdout if "API:" in line).split()[1]
                texts = [take_real_turn(api, text, folder) for text in direct.turns]
            finally:
                dev.terminate()

    calls = {tuple(json.loads(line)) for line in (folder / "calls").read_text().splitlines()}
    assert texts == replies
    assert [comparable(body) for body in provider.requests] == [comparable(body) for body in requests]
    assert {call[:2] for call in calls} == {call[:2] for call in direct.log}
    assert len(list(folder.glob("killed-*"))) == 2


def take_real_turn(api, text, folder):
    with httpx.Client(base_url=api, timeout=60, trust_env=False) as http:
        deadline = time.monotonic() + 60
        turn = {"id": text, "input": {"prompt": text}}
        send = functools.partial(http.post, "/agents/app/conversations/ana/turns", json=turn, params={"wait": 25})
        while (state := send().raise_for_status().json())["status"] != "completed":
            assert state["status"] != "failed" and time.monotonic() < deadline, state
            for question in state.get("run", {}).get("questions", [])[:1]:
                kill_once(folder, "killed-at-a-question")
                answer = {name: question[name] for name in ("stepId", "questionId")}
                answer["answer"] = verdict(numbers_in(question["subject"])[0])
                http.post(f"/runs/{state['runId']}/answers", json=answer).raise_for_status()
    return state["run"]["output"]["text"]


def kill_once(folder, name):
    if not (folder / name).exists():
        (folder / name).touch()
        os.kill(int((folder / "pid").read_text()), signal.SIGKILL)


def serve_mortal(module, seed):
    class Log(list):
        def append(self, call):
            with open("calls", "a") as calls:
                print(json.dumps(call), file=calls)
            if call[0].endswith("keyed"):
                kill_once(Path(), "killed-in-a-tool")

    Path("pid").write_text(str(os.getpid()))
    application = module.Application(seed, os.environ["PROVIDER"])
    application.log = Log()
    serve([application.durable("app.v1")])
