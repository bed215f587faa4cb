"""Compares the package with bare httpx calls, in alternating rounds. Usage: benchmark.py http://HOST:PORT"""

import asyncio
import statistics
import sys
import time
from collections.abc import Awaitable, Callable
from concurrent.futures import ThreadPoolExecutor

import httpx
from ordo_client import AsyncOrdoClient, OrdoClient

CALLERS = 64
ROUNDS = 5
SECONDS = 2
ORIGIN = sys.argv[1]
URL = f"{ORIGIN}/v1/sequences/benchmark/next"


def measure_threads(call: Callable[[int], object]) -> float:
    def run(caller: int) -> int:
        count = 0
        while time.monotonic() < started_at + SECONDS:
            call(caller)
            count += 1
        return count

    started_at = time.monotonic()
    with ThreadPoolExecutor(CALLERS) as threads:
        return sum(threads.map(run, range(CALLERS))) / (time.monotonic() - started_at)


async def measure_tasks(call: Callable[[int], Awaitable[object]]) -> float:
    async def run(caller: int) -> int:
        count = 0
        while time.monotonic() < started_at + SECONDS:
            await call(caller)
            count += 1
        return count

    started_at = time.monotonic()
    counts: list[int] = await asyncio.gather(*map(run, range(CALLERS)))
    return sum(counts) / (time.monotonic() - started_at)


def compare(title: str, measure_bare: Callable[[], float], measure_package: Callable[[], float]) -> None:
    _warm_up, *rounds = [(measure_bare(), measure_package()) for _ in range(ROUNDS + 1)]
    for bare, package in rounds:
        print(f"{title}: bare {bare:,.0f}/s, package {package:,.0f}/s")
    print(f"{title}: median ratio {statistics.median(package / bare for bare, package in rounds):.2f}")


# Each caller has its own httpx client, because a shared one is much slower.
bare_clients = [httpx.Client(trust_env=False) for _ in range(CALLERS)]
bare_async_clients = [httpx.AsyncClient(trust_env=False) for _ in range(CALLERS)]


async def call_bare(caller: int) -> object:
    return (await bare_async_clients[caller].post(URL)).json()["first"]


with OrdoClient(ORIGIN) as client:
    compare(
        "threads",
        lambda: measure_threads(lambda caller: bare_clients[caller].post(URL).json()["first"]),
        lambda: measure_threads(lambda _: client.next_id("benchmark")),
    )

with asyncio.Runner() as runner:
    async_client = AsyncOrdoClient(ORIGIN)
    compare(
        "asyncio",
        lambda: runner.run(measure_tasks(call_bare)),
        lambda: runner.run(measure_tasks(lambda _: async_client.next_id("benchmark"))),
    )
    runner.run(async_client.aclose())
