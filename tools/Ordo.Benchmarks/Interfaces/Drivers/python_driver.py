"""Times slices through the Python client, with threads or with asyncio. ScriptDriver.cs describes the protocol."""

import asyncio
import datetime
import itertools
import json
import sys
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import TypedDict

from ordo_client import AsyncOrdoClient, OrdoClient, TopicMessage

MAX_CALLERS = 64
SETTINGS = json.loads(sys.stdin.readline())
DATE = datetime.date.fromisoformat(SETTINGS["date"])
POOL: str = SETTINGS["pool"]


class Slice(TypedDict):
    feature: str
    name: str
    callers: int
    size: int
    inputLength: int
    seconds: float


class LastMessage(Exception):
    """Ends a consumer. Its argument is the offset of the message."""


class Run:
    def __init__(self, line: str) -> None:
        self.slice: Slice = json.loads(line)
        self.results: list[int] = []
        self._indexes = itertools.count()
        self._start = time.perf_counter()

    def indexes(self) -> Iterator[int]:
        """Yields the indexes of one caller's calls."""
        yield next(self._indexes)
        while time.perf_counter() - self._start < self.slice["seconds"]:
            yield next(self._indexes)

    def text(self, index: int) -> str:
        """Returns the same text as Inputs.GetText."""
        start = index * 7919 % (len(POOL) // 2)
        return f"{POOL[start : start + self.slice['inputLength'] - 8]}{index:08x}"

    def create_handler(self) -> Callable[[TopicMessage], None]:
        counter = itertools.count(1)

        def handle(message: TopicMessage) -> None:
            if next(counter) == self.slice["size"]:
                raise LastMessage(message.offset)

        return handle

    def report(self) -> None:
        print(json.dumps({"seconds": time.perf_counter() - self._start, "results": self.results}), flush=True)


def repeat(client: OrdoClient, run: Run, caller: int) -> None:
    name = run.slice["name"]
    for index in run.indexes():
        match run.slice["feature"]:
            case "ids":
                run.results.append(client.next_id(name))
            case "keys":
                run.results.append(client.next_id(name, idempotency_key=run.text(index)))
            case "numbers":
                run.results.append(client.next_number(name, DATE, idempotency_key=run.text(index)).id)
            case "publishing":
                run.results.append(client.publish(name, run.text(index)))
            case "locks":
                with client.lock(f"{name}-{caller}") as held:
                    run.results.append(held.fence.token)
            case "consuming":
                try:
                    client.consume(name, f"consumer-{index}", run.create_handler())
                except LastMessage as last:
                    run.results.append(last.args[0])


async def repeat_async(client: AsyncOrdoClient, run: Run, caller: int) -> None:
    name = run.slice["name"]
    for index in run.indexes():
        match run.slice["feature"]:
            case "ids":
                run.results.append(await client.next_id(name))
            case "keys":
                run.results.append(await client.next_id(name, idempotency_key=run.text(index)))
            case "numbers":
                run.results.append((await client.next_number(name, DATE, idempotency_key=run.text(index))).id)
            case "publishing":
                run.results.append(await client.publish(name, run.text(index)))
            case "locks":
                async with client.lock(f"{name}-{caller}") as held:
                    run.results.append(held.fence.token)
            case "consuming":
                try:
                    await client.consume(name, f"consumer-{index}", run.create_handler())
                except LastMessage as last:
                    run.results.append(last.args[0])


def serve_with_threads() -> None:
    with OrdoClient(SETTINGS["connection"], ca_certificate=SETTINGS["ca"]) as client:
        with ThreadPoolExecutor(MAX_CALLERS) as threads:
            for run in map(Run, sys.stdin):
                callers = [threads.submit(repeat, client, run, caller) for caller in range(run.slice["callers"])]
                for caller in callers:
                    caller.result()
                run.report()


async def serve_with_asyncio() -> None:
    async with AsyncOrdoClient(SETTINGS["connection"], ca_certificate=SETTINGS["ca"]) as client:
        # The event loop must keep running between slices, because it renews the client's lease.
        while line := await asyncio.to_thread(sys.stdin.readline):
            run = Run(line)
            await asyncio.gather(*(repeat_async(client, run, caller) for caller in range(run.slice["callers"])))
            run.report()


if sys.argv[1] == "threads":
    serve_with_threads()
else:
    asyncio.run(serve_with_asyncio())
