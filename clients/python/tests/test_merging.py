"""Tests the merging of concurrent calls. ORDO_URL must name a running member. ORDO_TEST_SEED selects the calls."""

import asyncio
import contextlib
import contextvars
import datetime
import functools
import gc
import itertools
import os
import pathlib
import random
import tempfile
import threading
import time
import unittest
import warnings
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from unittest import mock

import httpx
from test_client import TIMEOUT, URL, FakeMember, FakeMemberHandler, call_api, interrupt_at, unique_name

from ordo_client import AsyncOrdoClient, OrdoClient, OrdoError, OrdoOutcomeUnknownError, OrdoRejectedError, _http
from ordo_client import _batch_codec as codec
from ordo_client._attempts import Retry
from ordo_client._batch import Batch, BatchAbandonedError, Caller
from ordo_client._batcher import Batcher
from ordo_client._http import AttemptError, Request
from ordo_client._invoker import Invoker
from ordo_client._merger import Merger
from ordo_client._runtime import run_blocking
from ordo_client._signals import BlockingSignal

Call = Callable[[Any, str], Any]
"""Calls a client. The text is the prefix of all names."""

DATES = [datetime.date(2025, 6, 1), datetime.date(2026, 6, 1), datetime.date(2026, 5, 1), datetime.date(2027, 1, 1)]
MISSING_ROUTE = AttemptError("rejected", "There is nothing at this path.", "invalid", {"status": 404})
LOST_RESPONSE = AttemptError("outcome-unknown", "The connection was closed.")

current_call: contextvars.ContextVar[Call] = contextvars.ContextVar("current_call")


def create_batch(count: int, retry: Retry = Retry.IN_SESSION, **body: object) -> Batch:
    request = Request("POST", "sequences/a/next", body=body)
    kind = codec.classify(request)
    assert kind is not None
    batcher = Batcher(kind, retry)
    for _ in range(count):
        batcher.add(Caller(request, 0, mock.Mock()))
    (batch,) = batcher.take()
    return batch


def get_outcomes(batch: Batch) -> list[object]:
    outcomes = [caller.outcome for caller in batch.callers]
    return [outcome.code if isinstance(outcome, OrdoError) else outcome and outcome["first"] for outcome in outcomes]


def record(batch: Batch, failure: AttemptError) -> None:
    batch.seal()
    if isinstance(error := batch.attempts.record("a", failure, True, ["a"]), OrdoError):
        batch.fail(error)


class BatchTests(unittest.TestCase):
    def test_caller_that_leaves_before_any_effect_is_not_sent(self) -> None:
        batch = create_batch(3)
        record(batch, AttemptError("unavailable", ""))
        batch.time_out(batch.callers[0])
        self.assertEqual(["unavailable", None, None], get_outcomes(batch))
        self.assertEqual(2, batch.seal().body["count"])

    def test_batch_in_doubt_keeps_its_content_and_its_shares(self) -> None:
        batch = create_batch(3)
        record(batch, LOST_RESPONSE)
        batch.time_out(batch.callers[1])
        self.assertEqual(3, batch.seal().body["count"])
        batch.complete({"first": 10, "last": 20, "step": 5})
        self.assertEqual([10, "outcome-unknown", 20], get_outcomes(batch))

    def test_timeout_during_an_attempt_has_an_unknown_outcome(self) -> None:
        batch = create_batch(1)
        batch.seal()
        batch.time_out(batch.callers[0])
        self.assertEqual(["outcome-unknown"], get_outcomes(batch))
        self.assertRaises(BatchAbandonedError, batch.check_awaited)

    def test_batch_is_split_only_if_no_attempt_can_have_taken_effect(self) -> None:
        def reject(code: str) -> AttemptError:
            return AttemptError("rejected", "", code)

        for failures, expected in [
            ([reject("quota-exceeded")], None),
            ([MISSING_ROUTE], None),
            ([LOST_RESPONSE, reject("exhausted")], None),
            ([LOST_RESPONSE, reject("quota-exceeded")], "outcome-unknown"),
            ([LOST_RESPONSE, MISSING_ROUTE], "outcome-unknown"),
            ([reject("forbidden")], "forbidden"),
        ]:
            batch = create_batch(2)
            for failure in failures:
                record(batch, failure)
            batch.dissolve()
            self.assertEqual([expected] * 2, get_outcomes(batch), failures)

    def test_response_of_the_wrong_size_gives_no_caller_a_share(self) -> None:
        number = {"first": 1, "last": 1, "numbers": ["A1"], "date": "2026-01-01"}
        cases: list[tuple[dict[str, Any], Any]] = [
            ({}, {"first": 1, "last": 1}),
            ({}, {"first": 1, "last": 3}),
            ({}, {"first": 1, "last": 1, "step": 0}),
            ({}, {}),
            ({"date": "a"}, number),
            ({"date": "a"}, {"results": [{"next": number}]}),
            ({"date": "a"}, {"results": [{"next": number}] * 3}),
            ({"date": "a"}, {"results": [{"next": number}, {}]}),
            ({"date": "a"}, {"results": [{"next": number}, {"next": number | {"last": 2}}]}),
            ({"date": "a"}, {"results": [{"next": number}, {"next": number | {"numbers": []}}]}),
        ]
        for body, response in cases:
            batch = create_batch(2, **body)
            batch.complete(response)
            self.assertEqual(["outcome-unknown"] * 2, get_outcomes(batch), response)

    def test_error_in_a_group_affects_only_its_caller(self) -> None:
        for retry, is_in_doubt, kind, expected in [
            (Retry.BY_KEY, False, "rejected", "period-closed"),
            (Retry.BY_KEY, True, "rejected", "outcome-unknown"),
            (Retry.IN_SESSION, True, "rejected", "period-closed"),
            (Retry.IN_SESSION, True, "outcome-unknown", "outcome-unknown"),
        ]:
            batch = create_batch(2, retry, idempotencyKey="a")
            if is_in_doubt:
                record(batch, LOST_RESPONSE)
            batch.seal()
            problem = {"kind": kind, "code": "period-closed", "detail": ""}
            batch.complete({"results": [{"problem": problem}, {"next": {"first": 7, "last": 7}}]})
            self.assertEqual([expected, 7], get_outcomes(batch))


class ConcurrentCallTests(unittest.IsolatedAsyncioTestCase):
    """The first call of a burst is sent alone, and the others form a batch."""

    async def asyncSetUp(self) -> None:
        self.client = await self.enterAsyncContext(AsyncOrdoClient(URL, timeout=TIMEOUT, stall_timeout=TIMEOUT))
        self.name = unique_name()
        await self.client.next_id(unique_name())

    def intercept(self, on_response: Callable[[Request], None]) -> None:
        async def send(pool: Any, address: str, request: Request, *arguments: Any) -> Any:
            response = await original(pool, address, request, *arguments)
            on_response(request)
            return response

        original = _http.send
        self.enterContext(mock.patch.object(_http, "send", send))

    async def test_lost_response_is_recovered_although_a_caller_has_canceled(self) -> None:
        def lose_first_batch(request: Request) -> None:
            if "count" in request.body:
                counts.append(request.body["count"])
                if len(counts) == 1:
                    calls[1].cancel()
                    raise LOST_RESPONSE

        counts: list[int] = []
        self.intercept(lose_first_batch)
        calls = [asyncio.create_task(self.client.next_id(self.name)) for _ in range(10)]
        await asyncio.wait(calls)
        self.assertEqual([9, 9], counts)
        self.assertEqual(9, len({call.result() for call in calls if not call.cancelled()}))
        self.assertEqual(11, await self.client.next_id(self.name))

    async def test_call_that_is_canceled_before_its_batch_is_sent_has_no_effect(self) -> None:
        calls = [asyncio.create_task(self.client.next_id(self.name)) for _ in range(5)]
        asyncio.get_running_loop().call_soon(calls[1].cancel)
        with mock.patch.object(self.client._current.invoker.members, "_discover_at", {}):
            await asyncio.wait(calls)
        self.assertEqual([1, 2, 3, 4], sorted(call.result() for call in calls if not call.cancelled()))

    async def test_calls_are_sent_singly_to_a_member_without_the_route(self) -> None:
        async def send(pool: Any, address: str, request: Request, *arguments: Any) -> Any:
            if request.path.endswith("-group"):
                groups.append(request)
                raise MISSING_ROUTE
            return await original(pool, address, request, *arguments)

        groups: list[Request] = []
        original, ids = _http.send, []
        with mock.patch.object(_http, "send", send):
            for keys in ["abcd", "efgh"]:
                ids += await asyncio.gather(*(self.client.next_id(self.name, idempotency_key=key) for key in keys))
        self.assertEqual((list(range(1, 9)), 1), (sorted(ids), len(groups)))

    async def test_keyed_calls_of_a_lost_group_are_sent_singly_and_stay_in_doubt(self) -> None:
        async def send(pool: Any, address: str, request: Request, *arguments: Any) -> Any:
            if request.path.endswith("-group"):
                raise failures.pop(0)
            if request.body.get("idempotencyKey") == "c":
                raise AttemptError("rejected", "", "forbidden")
            return await original(pool, address, request, *arguments)

        original, failures = _http.send, [LOST_RESPONSE, MISSING_ROUTE]
        with mock.patch.object(_http, "send", send):
            calls = [self.client.next_id(self.name, idempotency_key=key) for key in "abc"]
            *ids, error = await asyncio.gather(*calls, return_exceptions=True)
        self.assertCountEqual([1, 2], ids)
        self.assertIsInstance(error, OrdoOutcomeUnknownError)

    async def test_each_call_has_the_token_of_its_own_context(self) -> None:
        async def call(name: str) -> None:
            user.set(name)
            await client.next_id("a", idempotency_key=name)

        user: contextvars.ContextVar[str] = contextvars.ContextVar("user")
        member = FakeMember(self)
        requests: list[tuple[str | None, str]] = []
        member.on_request = lambda request: requests.append(
            (request.body.get("idempotencyKey"), request.headers["Authorization"])
        )
        async with AsyncOrdoClient(member.address, token=user.get, timeout=TIMEOUT, stall_timeout=TIMEOUT) as client:
            await asyncio.gather(*map(call, "abc"))
        self.assertCountEqual([(name, f"Bearer {name}") for name in "abc"], [pair for pair in requests if pair[0]])

    async def test_calls_with_a_token_file_are_merged(self) -> None:
        path = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "token")
        path.write_text("secret")
        member = FakeMember(self)
        paths: list[str] = []
        member.on_request = lambda request: paths.append(request.path)
        member.result["results"] = [{"next": {"first": 1, "last": 1}}] * 2
        async with AsyncOrdoClient(member.address, token_file=path, timeout=TIMEOUT, stall_timeout=TIMEOUT) as client:
            await asyncio.gather(*(client.next_id("a", idempotency_key=key) for key in "abc"))
        self.assertEqual(1, sum("/next-group" in path for path in paths))

    async def test_caller_without_an_attempt_learns_why_the_others_failed(self) -> None:
        send = mock.AsyncMock(side_effect=AttemptError("unavailable", "Check ca_certificate."))
        with mock.patch.object(_http, "send", send):
            async with AsyncOrdoClient(URL, timeout=0.5) as client:
                errors = await asyncio.gather(*(client.next_id("a") for _ in range(3)), return_exceptions=True)
        for error in errors:
            self.assertRegex(repr(error), "^OrdoUnavailableError.*Check ca_certificate")


class ThreadTests(unittest.TestCase):
    def setUp(self) -> None:
        self.member = FakeMember(self)
        self.threads = self.enterContext(ThreadPoolExecutor(2))
        self.test_ended = threading.Event()
        self.addCleanup(self.test_ended.set)

    def block_lone_call(self, client: OrdoClient) -> None:
        def block(request: FakeMemberHandler) -> None:
            if "/next" in request.path and not is_blocked.is_set():
                is_blocked.set()
                self.test_ended.wait()

        is_blocked = threading.Event()
        self.member.on_request = block
        self.threads.submit(client.next_id, "a")
        self.assertTrue(is_blocked.wait(TIMEOUT))

    def test_interrupt_at_any_point_of_a_merged_call_leaves_the_client_usable(self) -> None:
        self.enterContext(warnings.catch_warnings(action="ignore"))
        self.addCleanup(gc.collect)  # Interrupts leave coroutines that were never awaited.
        client = self.enterContext(OrdoClient(self.member.address, timeout=TIMEOUT, stall_timeout=TIMEOUT))
        self.enterContext(mock.patch.object(client._current.invoker.runtime, "idle_time", 0))
        self.block_lone_call(client)
        for step in itertools.count():
            raised: list[Exception] = []
            caught = []
            try:
                with interrupt_at(step, raised):
                    client.next_id("a")
            except TimeoutError as error:
                caught.append(error)
            self.assertEqual(raised, caught)
            self.assertEqual(1, client.next_id("a"))
            if not raised:
                break

    def test_caller_times_out_while_its_batch_is_in_flight(self) -> None:
        client = self.enterContext(OrdoClient(self.member.address, timeout=TIMEOUT, stall_timeout=TIMEOUT))
        self.block_lone_call(client)
        is_sent = threading.Event()

        def block(request: FakeMemberHandler) -> None:
            is_sent.set()
            self.test_ended.wait()

        def expire(seconds: float) -> bool:
            clock.side_effect = lambda: time.monotonic() + TIMEOUT
            return is_sent.wait(TIMEOUT)

        self.member.on_request = block
        clock = self.enterContext(mock.patch("ordo_client._merger.monotonic", side_effect=time.monotonic))
        self.enterContext(mock.patch.object(client._current.invoker.runtime, "idle_time", 0))
        self.enterContext(mock.patch("ordo_client._signals.BlockingSignal.wait", mock.AsyncMock(side_effect=expire)))
        self.assertRaises(OrdoOutcomeUnknownError, client.next_id, "a")

    def test_caller_gets_its_response_after_a_pause_of_the_process(self) -> None:
        client = self.enterContext(OrdoClient(self.member.address, timeout=TIMEOUT, stall_timeout=TIMEOUT))
        self.block_lone_call(client)
        is_sent, may_respond = threading.Event(), threading.Event()
        self.addCleanup(may_respond.set)

        def hold(request: FakeMemberHandler) -> None:
            if "/next" in request.path:
                is_sent.set()
                may_respond.wait()

        async def wait(signal: BlockingSignal, seconds: float) -> bool:
            if clock.side_effect is time.monotonic:
                self.assertTrue(is_sent.wait(TIMEOUT))
                clock.side_effect = lambda: time.monotonic() + 2 * TIMEOUT
                return False
            may_respond.set()
            return await original(signal, seconds)

        original = BlockingSignal.wait
        self.member.on_request = hold
        clock = self.enterContext(mock.patch("ordo_client._merger.monotonic", side_effect=time.monotonic))
        self.enterContext(mock.patch.object(client._current.invoker.runtime, "idle_time", 0))
        self.enterContext(mock.patch.object(BlockingSignal, "wait", wait))
        self.assertEqual(1, client.next_id("a"))


class MergingPropertyTests(unittest.TestCase):
    """Merging is invisible. Two sets of names get the same random calls, one in bursts and one after another.

    Concurrent calls have no order, so the test sends one request at a time, and repeats the calls in that order.
    """

    def setUp(self) -> None:
        self.seed = int(os.environ.get("ORDO_TEST_SEED") or 1)
        self.random = random.Random(self.seed)
        self.separate = self.enterContext(OrdoClient(URL, timeout=TIMEOUT, stall_timeout=TIMEOUT))
        self.prefixes = [unique_name(), unique_name()]
        for prefix in self.prefixes:
            yearly = "format={series}-{yyyy}-{id:000}&period=year"
            call_api("PUT", f"sequences/{prefix}steps?start=0&step=10")
            call_api("PUT", f"sequences/{prefix}last?start={2**63 - 21}")
            call_api("PUT", f"sequences/{prefix}invoices?{yearly}")
            call_api("PUT", f"sequences/{prefix}ordered?{yearly}&chronological=true")
            close = f"{URL}/v1/sequences/{prefix}invoices/periods/2025/close"
            httpx.post(close, timeout=TIMEOUT, trust_env=False).raise_for_status()
            self.separate.publish(f"{prefix}events", "")

    def test_merged_tasks_have_the_results_of_separate_calls(self) -> None:
        async def describe(call: Call) -> object:
            try:
                return repr(await self.track(call, client))
            except OrdoRejectedError as error:
                return self.describe_rejection(error)

        async def run(calls: list[Call]) -> list[object]:
            return list(await asyncio.gather(*map(describe, calls)))

        client = AsyncOrdoClient(URL, timeout=TIMEOUT, stall_timeout=TIMEOUT)
        with asyncio.Runner() as runner:
            self.compare(lambda calls: runner.run(run(calls)), asyncio.Lock())
            runner.run(client.aclose())

    def test_merged_threads_have_the_results_of_separate_calls(self) -> None:
        def describe(call: Call) -> object:
            return self.describe(lambda: run_blocking(self.track(call, client)))

        lock = threading.Lock()
        turn = mock.Mock(
            __aenter__=mock.AsyncMock(side_effect=lambda: lock.acquire()),
            __aexit__=mock.AsyncMock(side_effect=lambda *_: lock.release()),
        )
        with OrdoClient(URL, timeout=TIMEOUT, stall_timeout=TIMEOUT) as client, ThreadPoolExecutor(100) as threads:
            self.compare(lambda calls: list(threads.map(describe, calls)), turn)

    async def track(self, call: Call, client: OrdoClient | AsyncOrdoClient) -> object:
        current_call.set(call)
        result = call(client, self.prefixes[0])
        return await result if isinstance(client, AsyncOrdoClient) else result

    def compare(self, run: Callable[[list[Call]], list[object]], turn: Any) -> None:
        call_count = request_count = 0
        for burst in range(15):
            kinds = [self.pick_kind(burst) for _ in range(self.random.randint(1, 3))]
            calls = [self.random.choice(kinds)() for _ in range(self.random.randint(1, 99))]
            with record_requests(turn) as requests:
                results = dict(zip(calls, run(calls), strict=True))
            call_count += len(calls)
            request_count += len(requests)
            # A call of a split batch is sent twice, and only the second time counts.
            order = reversed(dict.fromkeys(reversed([call for request in requests for call in request])))
            for call in order:
                expected = self.describe(functools.partial(call, self.separate, self.prefixes[1]))
                self.assertEqual(expected, results.pop(call), f"ORDO_TEST_SEED={self.seed}")
            self.assertEqual({}, results, f"ORDO_TEST_SEED={self.seed}")
        self.assertLess(request_count, call_count, f"ORDO_TEST_SEED={self.seed}")
        merged, separate = map(self.describe_stored_data, self.prefixes)
        self.assertEqual(separate, merged, f"ORDO_TEST_SEED={self.seed}")

    def pick_kind(self, burst: int) -> Callable[[], Call]:
        """Calls of one kind can mostly be merged."""
        pick = self.random.choice
        has_keys, must_exist = pick([False, True]), pick([False, False, False, True])
        sequence = pick(["steps", "steps", f"new-{burst}", "invoices"])
        register = pick(["invoices", "invoices", "ordered", "steps"])
        topic = pick(["events", "events", f"new-{burst}"])

        def pick_key() -> str | None:
            return f"{burst // 4}-{self.random.randrange(150)}" if has_keys else None

        def pick_count() -> list[int]:
            return pick([[3]] + [[], [1]] * 15)

        def bind(method: str, name: str, *arguments: object, **options: object) -> Call:
            return lambda client, prefix: getattr(client, method)(prefix + name, *arguments, **options)

        def request_ids() -> Call:
            count = pick_count()
            method = "next_range" if count else "next_id"
            return bind(method, sequence, *count, must_exist=must_exist, idempotency_key=pick_key())

        def request_numbers() -> Call:
            count = pick_count()
            options = {"series": pick("AB"), "reference": pick([None, None, "order 1", "order 2", "a\u2028b"])}
            method = "next_numbers" if count else "next_number"
            return bind(method, register, pick(DATES), *count, idempotency_key=pick_key(), **options)

        def publish() -> Call:
            data = self.random.randbytes(pick([1, 10, 300, 5000]))
            options = {"content_type": pick(["", "a/b"]), "headers": pick([None, {"n": str(self.random.random())}])}
            key = pick_key() if self.random.randrange(20) == 0 else None
            return bind("publish", topic, data, must_exist=must_exist, idempotency_key=key, **options)

        return pick([request_ids, request_numbers, publish] * 2 + [lambda: bind("next_id", "last")])

    def describe(self, call: Callable[[], object]) -> object:
        try:
            return repr(call())
        except OrdoRejectedError as error:
            return self.describe_rejection(error)

    def describe_rejection(self, error: OrdoRejectedError) -> object:
        message = str(error).replace(self.prefixes[0], "").replace(self.prefixes[1], "")
        return message, error.number, error.date

    def describe_stored_data(self, prefix: str) -> list[object]:
        entries = [entry for name in ["invoices", "ordered"] for entry in self.separate.list_entries(prefix + name)]
        count = call_api("GET", f"topics/{prefix}events")["lastOffset"]
        messages = itertools.islice(self.separate.watch(f"{prefix}events"), count)
        return [
            *(vars(entry) | {"created_at": None} for entry in entries),
            *((message.offset, message.data, message.content_type, message.headers) for message in messages),
        ]


@contextlib.contextmanager
def record_requests(turn: Any) -> Iterator[list[list[Call]]]:
    """Lets only one write at a time reach the member, and lists the calls of each."""
    requests: list[list[Call]] = []
    original_call, original_merge, original_execute = Merger.call, codec.merge, Invoker.execute

    async def call(merger: Merger, request: Request, retry: Retry) -> Any:
        vars(request)["call"] = current_call.get()
        return await original_call(merger, request, retry)

    def merge(kind: codec.Kind, parts: list[Request]) -> Request:
        requests.append([vars(part)["call"] for part in parts])
        return original_merge(kind, parts)

    async def execute(invoker: Invoker, request: Request, *arguments: Any) -> Any:
        async with turn:
            if "call" in vars(request):
                requests.append([vars(request)["call"]])
            return await original_execute(invoker, request, *arguments)

    with (
        mock.patch.object(Merger, "call", call),
        mock.patch.object(codec, "merge", merge),
        mock.patch.object(Invoker, "execute", execute),
    ):
        yield requests


if __name__ == "__main__":
    unittest.main()
