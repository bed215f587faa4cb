"""Runs the commands of the conformance suite, which tests/Ordo.ClientDriver defines. Usage: driver.py sync|asyncio

The fault injector also uses `burst`, which its class ClientDriver describes.
"""

import asyncio
import contextlib
import datetime
import inspect
import itertools
import sys
import threading
from collections.abc import Generator
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from unittest import mock

from ordo_client import AsyncOrdoClient, OrdoClient, OrdoError, OrdoRejectedError, TopicMessage, _http


async def resolve(result: Any) -> Any:
    return await result if inspect.isawaitable(result) else result


async def take(items: Any, count: int) -> list[Any]:
    if isinstance(items, Generator):
        with contextlib.closing(items):
            return list(itertools.islice(items, count))
    async with contextlib.aclosing(items):
        return [await anext(items) for _ in range(count)]


class EnoughMessages(Exception):
    pass


async def consume(client: Any, topic: str, count: int) -> list[TopicMessage]:
    """The handler fails at the last message, which therefore is not acknowledged."""
    messages: list[TopicMessage] = []

    def handle(message: TopicMessage) -> None:
        messages.append(message)
        if len(messages) == count:
            raise EnoughMessages

    with contextlib.suppress(EnoughMessages):
        await resolve(client.consume(topic, "worker", handle))
    return messages


class Driver:
    def __init__(self, is_async: bool) -> None:
        self.is_async = is_async
        self.client: Any = None
        self.held: Any = None
        self.lock_scope = contextlib.AsyncExitStack()

    async def respond(self, line: str) -> str:
        try:
            return str(await self.run(line.split()))
        except (OrdoError, ValueError) as error:
            print(error, file=sys.stderr)
            code = error.code if isinstance(error, OrdoError) else "invalid-argument"
            return f"rejected {code}" if isinstance(error, OrdoRejectedError) else code

    async def run(self, command: list[str]) -> object:
        client = self.client
        match command:
            case ["connect", connection_string, timeout, stall_timeout, *files]:
                options: Any = dict(zip(["ca_certificate", "certificate", "certificate_key"], files))
                options.update(timeout=int(timeout), stall_timeout=int(stall_timeout))
                self.client = (AsyncOrdoClient if self.is_async else OrdoClient)(connection_string, **options)
            case ["id", name, *key]:
                return await resolve(client.next_id(name, idempotency_key=next(iter(key), None)))
            case ["ids", name, count]:
                ids = await self.request_concurrently(name, int(count))
                return f"{len(set(ids))} {min(ids)} {max(ids)}"
            case ["burst", *words]:
                with mock.patch.object(_http, "send", mock.Mock(wraps=_http.send)) as send:
                    results = await self.respond_concurrently(" ".join(words).split(" | "))
                post_count = sum(call.args[2].method == "POST" for call in send.call_args_list)
                return " | ".join([str(post_count), *results])
            case ["range", name, count]:
                id_range = await resolve(client.next_range(name, int(count)))
                return f"{id_range[0]} {id_range[-1]} {id_range.step}"
            case ["number", name, date, reference, *key]:
                options = {"reference": reference, "idempotency_key": next(iter(key), None)}
                issued = await resolve(client.next_number(name, datetime.date.fromisoformat(date), **options))
                return f"{issued.number} {issued.id} {issued.date}"
            case ["numbers", name, date, count]:
                batch = await resolve(client.next_numbers(name, datetime.date.fromisoformat(date), int(count)))
                return " ".join(f"{issued.number}:{issued.id}" for issued in batch)
            case ["existing-id", name]:
                return await resolve(client.next_id(name, must_exist=True))
            case ["existing-publish", topic]:
                return await resolve(client.publish(topic, b"a", must_exist=True))
            case ["void", name, number, reason]:
                await resolve(client.void_number(name, number, reason))
            case ["register", name, *references]:
                listing = client.list_entries(name, reference=next(iter(references), None))
                entries = [entry async for entry in listing] if self.is_async else listing
                return " ".join(
                    f"{entry.kind}:{entry.void_reason or entry.reference or entry.last_id or entry.number}"
                    for entry in entries
                )
            case ["publish", topic, data]:
                return await resolve(client.publish(topic, bytes.fromhex(data), headers={"from": "Zoë"}))
            case ["watch" | "consume" as verb, topic, count]:
                if verb == "watch":
                    messages = await take(client.watch(topic), int(count))
                else:
                    messages = await consume(client, topic, int(count))
                return " ".join(f"{item.offset}:{item.data.hex()}:{item.headers['from']}" for item in messages)
            case ["lock", name, ttl, wait]:
                enter: Any = self.lock_scope.enter_async_context if self.is_async else self.lock_scope.enter_context
                self.held = await resolve(enter(client.lock(name, ttl=int(ttl), wait=int(wait))))
            case ["fenced-id", name]:
                return await resolve(client.next_id(name, fence=self.held.fence))
            case ["is-held"]:
                return "held" if self.held.is_held else "lost"
            case ["wait-lost"]:
                await resolve(self.held.wait_lost())
            case ["release"]:
                await self.lock_scope.aclose()
            case _:
                raise NotImplementedError(command)
        return "ok"

    async def request_concurrently(self, name: str, count: int) -> list[int]:
        if self.is_async:
            return list(await asyncio.gather(*(self.client.next_id(name) for _ in range(count))))
        with ThreadPoolExecutor(16) as threads:
            return list(threads.map(self.client.next_id, [name] * count))

    async def respond_concurrently(self, lines: list[str]) -> list[str]:
        if self.is_async:
            return list(await asyncio.gather(*map(self.respond, lines)))
        barrier = threading.Barrier(len(lines))

        async def respond_in_thread(line: str) -> str:
            barrier.wait()
            return await self.respond(line)

        with ThreadPoolExecutor(len(lines)) as threads:
            return list(threads.map(lambda line: asyncio.run(respond_in_thread(line)), lines))


async def main() -> None:
    driver = Driver(is_async=sys.argv[1] == "asyncio")
    while line := await asyncio.to_thread(sys.stdin.readline):
        print(await driver.respond(line), flush=True)


asyncio.run(main())
