"""Tests what is specific to Python. ORDO_URL must name a running member."""

import asyncio
import datetime
import enum
import multiprocessing
import os
import pickle
import unittest
import uuid
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import httpx
from ordo_client import AsyncOrdoClient, OrdoClient, OrdoRejectedError
from ordo_client._attempts import Attempts, Retry
from ordo_client._http import AttemptError
from ordo_client._session import WINDOW_SIZE, Session

URL = os.environ["ORDO_URL"]
TIMEOUT = 120


def unique_name() -> str:
    return uuid.uuid4().hex


class ArgumentTests(unittest.TestCase):
    def test_error_names_the_argument_without_reaching_a_member(self) -> None:
        client: Any = OrdoClient("127.0.0.1:1")
        calls: list[tuple[str, Any]] = [
            ("sequence", lambda: client.next_id("a/b")),
            ("sequence", lambda: client.next_id("..")),
            ("sequence", lambda: client.next_id("a\n")),
            ("idempotency_key", lambda: client.next_id("a", idempotency_key=17)),
            ("idempotency_key", lambda: client.next_id("a", idempotency_key="")),
            ("fence", lambda: client.next_id("a", fence=17)),
            ("count", lambda: client.next_range("a", True)),
            ("date", lambda: client.next_number("a", datetime.datetime(2026, 12, 31))),
            ("reason", lambda: client.void_number("a", "1", " ")),
            ("period", lambda: client.list_entries("a", period=2026)),
            ("data", lambda: client.publish("a", bytes(1_000_001))),
            ("headers", lambda: client.publish("a", "", headers={"b": 1})),
            ("start", lambda: client.watch("a", start=1)),
            ("consumer", lambda: client.consume("a", "")),
            ("ttl", lambda: client.lock("a", ttl=float("nan")).__enter__()),
            ("token", lambda: OrdoClient(URL, token="secret\nsecret")),
            ("ca_certificate", lambda: OrdoClient(URL, ca_certificate=__file__)),
            ("connection_string", lambda: OrdoClient(f"{URL},Token=secret")),
        ]
        for argument, call in calls:
            with self.subTest(argument):
                with self.assertRaisesRegex((TypeError, ValueError), f"^Invalid {argument}(?!.*secret)"):
                    call()


class RetryTests(unittest.TestCase):
    def test_rejection_after_a_lost_response_is_final_only_if_the_session_stored_it(self) -> None:
        for retry, code, expected in [
            (Retry.IN_SESSION, "period-closed", "period-closed"),
            (Retry.IN_SESSION, "forbidden", "outcome-unknown"),
            (Retry.IN_SESSION, "session-not-found", "outcome-unknown"),
            (Retry.IN_SESSION, "cluster-mismatch", "outcome-unknown"),
            (Retry.BY_KEY, "period-closed", "outcome-unknown"),
            (Retry.HARMLESS, "forbidden", "forbidden"),
        ]:
            attempts = Attempts(retry)
            self.assertIsNone(attempts.record("a", AttemptError("outcome-unknown", ""), True, ["a"]))
            error: Any = attempts.record("a", AttemptError("rejected", "", code), True, ["a"])
            self.assertEqual(expected, pickle.loads(pickle.dumps(error)).code)

    def test_restore_is_reported_even_if_an_old_member_is_gone(self) -> None:
        attempts = Attempts(Retry.BY_KEY)
        attempts.record("a", AttemptError("rejected", "", "cluster-mismatch"), False, ["a", "b"])
        attempts.record("b", AttemptError("unavailable", "Connection refused."), False, ["a", "b"])
        self.assertEqual("cluster-mismatch", attempts.to_timeout_error().code)

    def test_slow_request_holds_back_the_window(self) -> None:
        session = Session(1)
        session.begin_request()
        for number in range(2, WINDOW_SIZE + 1):
            self.assertEqual(number, session.begin_request())
            session.complete_request(number)
        self.assertIsNone(session.begin_request())
        session.complete_request(1)
        self.assertEqual(WINDOW_SIZE + 1, session.begin_request())


class ClientTests(unittest.TestCase):
    def setUp(self) -> None:
        self.client = self.enterContext(OrdoClient(URL, timeout=TIMEOUT))
        self.name = unique_name()

    def test_forked_children_share_neither_ids_nor_locks_with_their_parent(self) -> None:
        forking = multiprocessing.get_context("fork")
        results: Any = forking.Queue()
        scope = self.client.lock(self.name, ttl=TIMEOUT)

        def request_ids() -> list[int]:
            with ThreadPoolExecutor(4) as threads:
                return list(threads.map(self.client.next_id, [self.name] * 20))

        def run_child() -> None:
            outcome = held.is_held, request_ids()
            scope.__exit__(None, None, None)
            self.client.close()
            results.put(outcome)

        with scope as held:
            ids = request_ids()
            for _ in range(3):
                forking.Process(target=run_child).start()
            ids += request_ids()
            for _ in range(3):
                is_held_in_child, child_ids = results.get(timeout=TIMEOUT)
                self.assertFalse(is_held_in_child)
                ids += child_ids
            ids.append(self.client.next_id(self.name, fence=held.fence))
        self.assertEqual(list(range(1, 102)), sorted(ids))

    def test_member_of_an_enum_stands_for_its_value(self) -> None:
        class Sequences(str, enum.Enum):
            ORDERS = self.name

        self.assertEqual([1, 2], [self.client.next_id(Sequences.ORDERS), self.client.next_id(self.name)])

    def test_watch_continues_at_a_cursor_with_empty_and_largest_messages(self) -> None:
        largest = os.urandom(1_000_000)
        self.client.publish(self.name, "")
        self.client.publish(self.name, largest)
        first = next(self.client.watch(self.name))
        self.assertEqual("", first.text)
        self.assertEqual(largest, next(self.client.watch(self.name, start=first.next_cursor)).data)

    def test_consumer_stops_when_its_lock_ends(self) -> None:
        self.client.publish(self.name, "a")
        self.client.publish(self.name, "b")
        with self.client.lock(self.name, ttl=TIMEOUT) as held:
            messages = self.client.consume(self.name, "worker", lock=held)
            next(messages)
        self.assertRaisesRegex(OrdoRejectedError, "no longer held", next, messages)

    def test_asyncio_client_works_in_one_event_loop_after_another(self) -> None:
        client = AsyncOrdoClient(URL, timeout=TIMEOUT)
        self.assertEqual([1, 2], [asyncio.run(client.next_id(self.name)) for _ in range(2)])


class AsyncClientTests(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self) -> None:
        self.client = await self.enterAsyncContext(AsyncOrdoClient(URL, timeout=TIMEOUT))
        self.name = unique_name()

    async def test_lock_is_lost_at_once_after_a_blocked_event_loop(self) -> None:
        async with self.client.lock(self.name, ttl=2) as held:
            with OrdoClient(URL, timeout=TIMEOUT) as rival, rival.lock(self.name):
                self.assertFalse(held.is_held)

    async def test_cancellation_while_connecting_is_not_swallowed(self) -> None:
        async def read() -> None:
            await anext(self.client.watch(self.name))

        for steps in range(100):
            reader = asyncio.create_task(read())
            for _ in range(steps % 25):
                await asyncio.sleep(0)
            reader.cancel()
            await asyncio.wait([reader], timeout=TIMEOUT / 2)
            self.assertTrue(reader.cancelled())

    async def test_canceled_waiter_leaves_the_queue(self) -> None:
        def count_waiters() -> Any:
            return httpx.get(f"{URL}/v1/locks/{self.name}", timeout=TIMEOUT, trust_env=False).json()["waiterCount"]

        async with self.client.lock(self.name, ttl=3600):
            waiter = asyncio.create_task(self.client.lock(self.name, ttl=3600).__aenter__())
            while count_waiters() == 0:
                await asyncio.sleep(0.01)
            waiter.cancel()
            await asyncio.wait([waiter])
            while count_waiters() == 1:
                await asyncio.sleep(0.01)


if __name__ == "__main__":
    unittest.main()
