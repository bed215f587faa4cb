"""Tests what is specific to Python. ORDO_URL must name a running member."""

import asyncio
import contextlib
import copy
import datetime
import enum
import errno
import gc
import http.server
import itertools
import json
import math
import multiprocessing
import os
import pathlib
import pickle
import random
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import textwrap
import threading
import time
import unittest
import uuid
import warnings
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from unittest import mock

import anyio
import httpx
from ordo_client import AsyncOrdoClient, OrdoClient, OrdoOutcomeUnknownError, OrdoRejectedError, OrdoUnavailableError
from ordo_client._attempts import Attempts, Retry
from ordo_client._http import AttemptError
from ordo_client._runtime import run_blocking
from ordo_client._session import WINDOW_SIZE, Session
from ordo_client._silence import SilenceDetector, has_cluster_left, is_frozen_follower
from ordo_client._wire import Exchange, NetworkError, Response

URL = os.environ["ORDO_URL"]
TIMEOUT = 120


def unique_name() -> str:
    return uuid.uuid4().hex


def call_api(method: str, path: str) -> Any:
    return httpx.request(method, f"{URL}/v1/{path}", timeout=TIMEOUT, trust_env=False).json()


class FakeMemberHandler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: "FakeMember"

    def respond(self) -> None:
        self.body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}")
        self.server.on_request(self)
        response = self.server.cluster if "/cluster" in self.path else self.server.result
        status = b"200 OK"
        if self.headers["Authorization"] in self.server.revoked:
            status, response = b"401 Unauthorized", {"kind": "rejected", "code": "unauthenticated", "detail": ""}
        if self.server.is_disk_full and self.command == "POST":
            status, response = b"503 Service Unavailable", {"kind": "unavailable", "code": "unavailable", "detail": ""}
        if "/cluster" not in self.path and self.server.next_responses:
            status, response = self.server.next_responses.pop(0)
        data = json.dumps(response).encode()
        self.wfile.write(b"HTTP/1.1 %s\r\nContent-Length: %d\r\n\r\n%s" % (status, len(data), data))

    do_GET = do_POST = do_DELETE = respond

    def handle(self) -> None:
        with contextlib.suppress(OSError):
            super().handle()


class FakeMember(http.server.ThreadingHTTPServer):
    """Grants every request. Its `on_request` can delay the response, or break the connection by raising OSError."""

    request_queue_size = 128

    def __init__(self, test: unittest.TestCase, tls: ssl.SSLContext | None = None) -> None:
        super().__init__(("127.0.0.1", 0), FakeMemberHandler)
        if tls is not None:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.address = f"127.0.0.1:{self.server_port}"
        self.cluster: Any = {"id": str(uuid.uuid4()), "members": [], "backend": {"healthy": True}}
        self.result: Any = {"id": 1, "first": 1, "last": 1, "token": 1}
        self.next_responses: list[tuple[bytes, Any]] = []
        """The status and the body of the next requests, except for those that read the cluster's status."""
        self.is_disk_full = False
        self.revoked: set[str] = set()
        """The values of the Authorization header that it rejects."""
        self.on_request: Callable[[FakeMemberHandler], object] = lambda request: None
        threading.Thread(target=self.serve_forever, args=[0.01]).start()
        test.addCleanup(self.server_close)
        test.addCleanup(self.shutdown)


@contextlib.contextmanager
def interrupt_at(step: int, raised: list[Exception]) -> Iterator[None]:
    """Raises TimeoutError at one of the places in the package where CPython would run a signal handler."""
    steps = itertools.count()

    def profile(frame: Any, event: str, argument: object) -> None:
        # Closing a generator is reported as a call, but runs no signal handler.
        is_checkpoint = event == "c_return" or (event == "call" and frame.f_lineno == frame.f_code.co_firstlineno)
        if is_checkpoint and "ordo_client" in frame.f_code.co_filename and next(steps) == step:
            raised.append(TimeoutError(step))
            raise raised[0]

    # A finalizer would swallow the exception.
    gc.disable()
    sys.setprofile(profile)
    try:
        yield
    finally:
        sys.setprofile(None)
        gc.enable()


class ArgumentTests(unittest.TestCase):
    def test_error_names_the_argument_without_reaching_a_member(self) -> None:
        client: Any = OrdoClient("127.0.0.1:1")
        calls: list[tuple[str, Any]] = [
            ("sequence", lambda: client.next_id("a/b")),
            ("sequence", lambda: client.next_id("a\n")),
            ("idempotency_key", lambda: client.next_id("a", idempotency_key=17)),
            ("idempotency_key", lambda: client.next_id("a", idempotency_key="")),
            ("fence", lambda: client.next_id("a", fence=17)),
            ("count", lambda: client.next_range("a", True)),
            ("count", lambda: client.next_numbers("a", datetime.date(2026, 12, 31), 1001)),
            ("must_exist", lambda: client.next_id("a", must_exist="no")),
            ("date", lambda: client.next_number("a", datetime.datetime(2026, 12, 31))),
            ("reason", lambda: client.void_number("a", "1", " ")),
            ("period", lambda: client.list_entries("a", period=2026)),
            ("data", lambda: client.publish("a", bytes(1_000_001))),
            ("headers", lambda: client.publish("a", "", headers={"b": 1})),
            ("start", lambda: client.watch("a", start=1)),
            ("consumer", lambda: client.consume("a", "", print)),
            ("handler", lambda: client.consume("a", "b", None)),
            ("handler", lambda: client.consume("a", "b", asyncio.sleep)),
            ("ttl", lambda: client.lock("a", ttl=float("nan")).__enter__()),
            ("token", lambda: OrdoClient(URL, token="secret\nsecret")),
            ("token_file", lambda: OrdoClient(URL, token_file="secret")),
            ("token_file", lambda: OrdoClient(URL, token_file=os.devnull)),
            ("token_file", lambda: OrdoClient(URL, token_file=__file__)),
            ("token_file, because", lambda: OrdoClient(URL, token="secret", token_file="a")),
            ("token_file, because", lambda: OrdoClient(f"{URL};Token=secret", token_file="a")),
            ("ca_certificate", lambda: OrdoClient(URL, ca_certificate=__file__)),
            ("connection_string", lambda: OrdoClient(f"{URL},Token=secret")),
        ]
        for argument, call in calls:
            with self.subTest(argument):
                with self.assertRaisesRegex((TypeError, ValueError), f"^Invalid {argument}(?!.*secret)"):
                    call()

    def test_documented_worker_takes_its_date_in_a_named_time_zone(self) -> None:
        readme = pathlib.Path(__file__).parent.parent / "README.md"
        self.assertIn("published_at.astimezone(ZoneInfo(", readme.read_text("utf-8"))

    def test_lock_is_no_decorator(self) -> None:
        clients: list[Any] = [OrdoClient(URL), AsyncOrdoClient(URL)]
        for client in clients:
            self.assertRaisesRegex(TypeError, "cannot decorate", client.lock("a"), asyncio.sleep)


class WireTests(unittest.TestCase):
    def read(self, data: bytes, piece_size: int) -> Response | None:
        reader = Exchange("GET", "/", {"Host": "a"}, b"")
        pieces = [data[start : start + piece_size] for start in range(0, len(data), piece_size)]
        return next(filter(None, map(reader.feed, [*pieces, b""])))

    def test_response_is_read_from_pieces_of_any_size_and_only_if_it_is_whole(self) -> None:
        chunks = b"1;a=b\r\na\r\nA\r\n0123456789\r\n0\r\nTrailer: 1\r\n\r\n"
        for data, expected in [
            (b"HTTP/1.1 200 OK\r\ncontent-LENGTH:  2\r\n\r\nab", Response(200, b"ab", True)),
            (b"HTTP/1.1 200\r\nTransfer-Encoding: chunked\r\n\r\n" + chunks, Response(200, b"a0123456789", True)),
            (b"HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 204 No Content\r\n\r\n", Response(204, b"", True)),
            (b"HTTP/1.1 503 \r\nConnection: Close\r\nContent-Length: 0\r\n\r\n", Response(503, b"", False)),
        ]:
            for size in range(1, len(data)):
                self.assertEqual(expected, self.read(data, size))
                self.assertRaises(NetworkError, self.read, data[:size], size)

    def test_connection_ends_after_a_body_without_a_length_or_with_surplus_data(self) -> None:
        for data in [b"HTTP/1.0 200 OK\r\n\r\nab", b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nabc"]:
            self.assertEqual(Response(200, b"ab", False), self.read(data, 100))

    def test_request_has_a_length_and_no_injected_lines(self) -> None:
        request = Exchange("POST", "/a?b=1", {"Host": "c"}, b"{}").request
        self.assertEqual(b"POST /a?b=1 HTTP/1.1\r\nHost: c\r\nContent-Length: 2\r\n\r\n{}", request)
        for text in ["a\rb", "a\nb", "a\0b", "\u00e4"]:
            self.assertRaises(ValueError, Exchange, "GET", "/", {"Host": text}, b"")
            self.assertRaises(ValueError, Exchange, "GET", f"/{text}", {"Host": "a"}, b"")
        self.assertRaises(ValueError, Exchange, "GET", "/a b", {"Host": "a"}, b"")

    def test_malformed_response_is_an_error(self) -> None:
        for rest in [
            b"Content-Length: -1\r\n\r\n",
            b"Content-Length: 1\r\nContent-Length: 2\r\n\r\nab",
            b"Transfer-Encoding: gzip\r\n\r\n0\r\n\r\n",
            b"Transfer-Encoding: chunked\r\n\r\n1\r\nab\r\n0\r\n\r\n",
            bytes(100_000),
        ]:
            self.assertRaises(
                NetworkError, Exchange("GET", "/", {"Host": "a"}, b"").feed, b"HTTP/1.1 200 OK\r\n" + rest
            )
        self.assertRaises(NetworkError, Exchange("GET", "/", {"Host": "a"}, b"").feed, b"SSH-2.0\r\n\r\n")


class RetryTests(unittest.TestCase):
    def test_errors_keep_their_meaning_in_another_process(self) -> None:
        for error in [OrdoRejectedError("a", "lock-held"), OrdoUnavailableError("b"), OrdoOutcomeUnknownError("c")]:
            from_celery = type(error)(*json.loads(json.dumps(error.args)))
            for moved in [from_celery, copy.copy(error), pickle.loads(pickle.dumps(error))]:
                self.assertEqual((type(error), error.code, str(error)), (type(moved), moved.code, str(moved)))

    def test_key_with_another_date_is_rejected_with_the_stored_number_and_date(self) -> None:
        name, monday, thursday = unique_name(), datetime.date(2027, 1, 4), datetime.date(2027, 1, 7)
        call_api("PUT", f"sequences/{name}?format=R{{id}}&start={2**53 + 1}")
        with OrdoClient(URL, timeout=TIMEOUT) as client:
            first = client.next_number(name, monday, idempotency_key="order-1")
            with self.assertRaises(OrdoRejectedError) as caught:
                client.next_number(name, thursday, idempotency_key="order-1")
            retry = client.next_number(name, monday, idempotency_key="order-1")

        self.assertEqual((2**53 + 1, first, False, True), (first.id, retry, first.replayed, retry.replayed))
        from_celery = OrdoRejectedError(*json.loads(json.dumps(caught.exception.args)))
        for error in [caught.exception, from_celery, pickle.loads(pickle.dumps(caught.exception))]:
            self.assertEqual(("key-reused", first.number, monday), (error.code, error.number, error.date))

    def test_rejection_after_a_lost_response_is_final_only_if_the_session_stored_it(self) -> None:
        for retry, code, expected in [
            (Retry.IN_SESSION, "period-closed", "period-closed"),
            (Retry.IN_SESSION, "forbidden", "outcome-unknown"),
            (Retry.IN_SESSION, "session-not-found", "outcome-unknown"),
            (Retry.IN_SESSION, "response-discarded", "outcome-unknown"),
            (Retry.IN_SESSION, "cluster-mismatch", "outcome-unknown"),
            (Retry.BY_KEY, "period-closed", "outcome-unknown"),
            (Retry.HARMLESS, "forbidden", "forbidden"),
        ]:
            attempts = Attempts(retry)
            self.assertIsNone(attempts.record("a", AttemptError("outcome-unknown", ""), True, ["a"]))
            error: Any = attempts.record("a", AttemptError("rejected", "", code), True, ["a"])
            self.assertEqual(expected, error.code)

    def test_restore_is_reported_even_if_an_old_member_is_gone(self) -> None:
        attempts = Attempts(Retry.BY_KEY)
        attempts.record("a", AttemptError("rejected", "", "cluster-mismatch"), False, ["a", "b"])
        attempts.record("b", AttemptError("unavailable", "Connection refused."), False, ["a", "b"])
        self.assertEqual("cluster-mismatch", attempts.to_timeout_error().code)

    def test_slow_request_holds_back_the_window(self) -> None:
        session = Session(1)
        session.begin_request(math.inf)
        for number in range(2, WINDOW_SIZE + 1):
            self.assertEqual(number, session.begin_request(math.inf))
            session.complete_request(number)
        self.assertIsNone(session.begin_request(math.inf))
        session.complete_request(1)
        self.assertEqual(WINDOW_SIZE + 1, session.begin_request(math.inf))

    def test_abandoned_request_leaves_the_window_at_its_deadline(self) -> None:
        session = Session(1)
        session.begin_request(deadline=0)
        self.assertTrue(session.is_idle)


class FakeMemberTests(unittest.TestCase):
    def setUp(self) -> None:
        self.member = FakeMember(self)
        self.client = self.enterContext(OrdoClient(self.member.address, timeout=TIMEOUT, stall_timeout=TIMEOUT))

    def run_script(self, script: str, *arguments: str) -> str:
        command = [sys.executable, "-Wignore", "-c", textwrap.dedent(script), *arguments]
        return subprocess.check_output(command, text=True, timeout=TIMEOUT).strip()

    def test_subscription_outlasts_the_404_of_a_proxy(self) -> None:
        message = {"offset": 1, "topicId": 1, "data": "first", "publishedAt": "2027-01-04T00:00:00+00:00"}
        self.member.next_responses = [
            (b"200 OK", {"messages": [], "nextOffset": 1, "topicId": 1}),
            (b"404 Not Found", "404 page not found"),
            (b"404 Not Found", {"status": 404, "code": "invalid", "message": "No route"}),
            (b"200 OK", {"messages": [message], "nextOffset": 2, "topicId": 1}),
        ]

        async def read_first() -> bytes:
            async with AsyncOrdoClient(self.member.address, timeout=TIMEOUT) as client:
                async with contextlib.aclosing(client.watch("a")) as messages:
                    return (await anext(messages)).data

        self.assertEqual(b"first", asyncio.run(read_first()))

    def test_fence_key_and_session_are_in_the_body(self) -> None:
        bodies = []
        self.member.on_request = lambda request: bodies.append(request.body)
        with self.client.lock("a", ttl=3600) as held:
            self.client.next_id("a", fence=held.fence)
            self.assertLessEqual({"fence", "session"}, bodies[-1].keys())
            self.client.publish("a", "", idempotency_key="b")
            self.assertEqual("b", bodies[-1]["idempotencyKey"])

    def test_exception_of_a_signal_handler_passes_through_a_request(self) -> None:
        def raise_once(*arguments: object) -> None:
            if errors:
                raise errors.pop()

        def interrupt(request: FakeMemberHandler) -> None:
            # The client repeats an interrupted release in the background, which must not cause another interrupt.
            is_repeated = request.command == "DELETE" and request.path in paths
            paths.add(request.path)
            if request.command == method and not is_repeated:
                errors.append(error_type("time limit"))
            # CPython overlooks a signal that arrives just before a thread blocks.
            while errors:
                signal.pthread_kill(main_thread, signal.SIGUSR1)
                time.sleep(0.01)

        errors: list[Exception] = []
        paths: set[str] = set()
        main_thread = threading.get_ident()
        signal.signal(signal.SIGUSR1, raise_once)
        self.member.on_request = interrupt
        # A finalizer would swallow the exception.
        gc.disable()
        self.addCleanup(gc.enable)
        for method, error_type in itertools.product(["POST", "DELETE"], [TimeoutError, OSError, LookupError]):
            self.member.result["id"] += 1
            with self.assertRaisesRegex(error_type, "time limit"), self.client.lock("a", ttl=3600):
                pass

    def test_error_of_a_signal_handler_is_no_network_error_even_with_an_errno(self) -> None:
        def raise_error(*arguments: object) -> None:
            if not handled.is_set():
                handled.set()
                raise OSError(errno.ETIMEDOUT, "time limit")

        def interrupt(request: FakeMemberHandler) -> None:
            while not handled.wait(0.01):
                signal.pthread_kill(main_thread, signal.SIGUSR1)

        handled, main_thread = threading.Event(), threading.get_ident()
        signal.signal(signal.SIGUSR1, raise_error)
        self.member.on_request = interrupt
        gc.disable()  # A finalizer would swallow the exception.
        self.addCleanup(gc.enable)
        self.assertRaisesRegex(TimeoutError, "time limit", self.client.next_id, "a")

    def test_calls_of_one_thread_share_a_connection_and_start_no_thread(self) -> None:
        connections: set[FakeMemberHandler] = set()
        self.member.on_request = connections.add
        with mock.patch.object(self.client._current.invoker.runtime, "spawn") as spawn:
            self.client.next_id("a")
            self.client.publish("a", "", idempotency_key="b")
            self.client.close()
        self.assertEqual((1, 0), (len(connections), spawn.call_count))

    def test_host_name_is_resolved(self) -> None:
        address = f"localhost:{self.member.server_port}"

        async def request_id() -> int:
            async with AsyncOrdoClient(address, timeout=TIMEOUT) as client:
                return await client.next_id("a")

        with OrdoClient(address, timeout=TIMEOUT) as client:
            self.assertEqual([1, 1], [client.next_id("a"), asyncio.run(request_id())])

    def test_exception_of_a_token_function_passes_through_a_release(self) -> None:
        get_token = mock.Mock(return_value="a")
        with OrdoClient(self.member.address, token=get_token, timeout=TIMEOUT) as client:
            with self.assertRaises(ConnectionError), client.lock("a", ttl=3600):
                get_token.side_effect = ConnectionError

    def test_interrupt_at_any_point_ends_the_renewal_and_leaves_the_client_usable(self) -> None:
        self.enterContext(warnings.catch_warnings(action="ignore"))
        self.addCleanup(gc.collect)  # Interrupts leave coroutines that were never awaited.
        for step in itertools.count():
            raised: list[Exception] = []
            caught = []
            with OrdoClient(self.member.address, timeout=TIMEOUT, stall_timeout=TIMEOUT) as client:
                try:
                    with interrupt_at(step, raised), client.lock("a", ttl=3600):
                        client.next_id("a")
                except TimeoutError as error:
                    caught.append(error)  # Its traceback keeps all objects alive, so no finalizer can help.
                self.assertEqual(raised, caught)
                self.assertFalse(any(lease.is_valid for lease in client._current.leases._leases), step)
                client.next_id("a")
            if not raised:
                break

    def test_one_dead_idle_connection_discards_the_others(self) -> None:
        def open_connection(request: FakeMemberHandler) -> None:
            dead.add(request)
            if "/next" in request.path:
                barrier.wait(TIMEOUT)

        def fail_if_dead(request: FakeMemberHandler) -> None:
            if request in dead:
                failed.append(request)
                raise OSError

        barrier = threading.Barrier(4)
        dead: set[FakeMemberHandler] = set()
        failed: list[FakeMemberHandler] = []
        self.member.on_request = open_connection
        with ThreadPoolExecutor(4) as threads:
            list(threads.map(self.client.next_id, "abcd"))
        self.member.on_request = fail_if_dead
        self.client.next_id("a")
        self.assertEqual(1, len(failed))

    def test_failover_skips_a_learner(self) -> None:
        def fail(request: FakeMemberHandler) -> None:
            raise OSError

        learner, voter = FakeMember(self), FakeMember(self)
        learner.cluster = voter.cluster = self.member.cluster
        voter.cluster["members"] = [{"address": learner.address, "learner": True}, {"address": voter.address}]
        requests: list[FakeMemberHandler] = []
        learner.on_request = requests.append
        with OrdoClient(self.member.address, timeout=TIMEOUT, stall_timeout=TIMEOUT) as client:
            client.next_id("a")
            self.member.on_request = fail
            client.next_id("a")
        self.assertEqual([], requests)

    @mock.patch("ordo_client._members.CLUSTER_ID_CHECK_TIMEOUT", TIMEOUT)
    def test_all_first_calls_refuse_an_old_cluster_that_lists_a_restored_member(self) -> None:
        others = [FakeMember(self), FakeMember(self)]
        self.member.cluster["members"] = [{"address": other.address} for other in others]
        both_were_asked = threading.Barrier(2)
        for other in others:
            other.on_request = lambda request: both_were_asked.wait(TIMEOUT)
        endpoints = ",".join(member.address for member in [self.member, *others])
        with OrdoClient(endpoints, timeout=TIMEOUT, stall_timeout=TIMEOUT) as client, ThreadPoolExecutor(4) as threads:
            for call in [threads.submit(client.next_id, "a", idempotency_key=key) for key in "abcd"]:
                self.assertRaisesRegex(OrdoRejectedError, "cluster-mismatch", call.result)

    def test_tls_works_if_gevent_patches_after_the_client_was_created(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory())
        command = "openssl req -x509 -newkey ed25519 -nodes -keyout key -out ca -subj /CN=a -addext"
        subprocess.run([*command.split(), "subjectAltName=IP:127.0.0.1"], cwd=folder, check=True, capture_output=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(f"{folder}/ca", f"{folder}/key")
        script = """
            import gevent.monkey, ordo_client, sys
            client = ordo_client.OrdoClient(sys.argv[1], ca_certificate=sys.argv[2], timeout=100)
            gevent.monkey.patch_all()
            print(client.next_id("a"))
        """
        self.assertEqual("1", self.run_script(script, FakeMember(self, tls).address, f"{folder}/ca"))

    def test_process_can_make_calls_and_hold_a_lock_while_it_exits(self) -> None:
        script = """
            import atexit, ordo_client, sys
            client = ordo_client.OrdoClient(sys.argv[1], timeout=100)
            scope = client.lock("a", ttl=3600)
            scope.__enter__()
            atexit.register(lambda: print(client.next_id("a")))
        """
        self.assertEqual("1", self.run_script(script, self.member.address))


class FailoverTests(unittest.TestCase):
    def setUp(self) -> None:
        self.status: Any = {
            "id": str(uuid.uuid4()),
            "leader": 2,
            "term": 10,
            "members": [{"id": 1, "term": 9}],
            "backend": {"healthy": True},
        }
        self.first, self.second = FakeMember(self), FakeMember(self)
        self.first.cluster = self.status | {"responder": 1}
        self.second.cluster = self.status | {"responder": 2}
        self.second.result = {"id": 2, "first": 2}
        self.endpoints = f"{self.first.address},{self.second.address}"

    def test_cluster_has_left_a_member_that_missed_an_election_or_is_unreachable(self) -> None:
        cases: list[tuple[Any, bool]] = [
            ({}, True),
            ({"leader": None, "members": [{"id": 1, "role": "unreachable"}]}, True),
            ({"leader": None}, False),
            ({"leader": 1}, False),
            ({"term": 9}, False),
            ({"members": [{"id": 1}]}, False),
            ({"members": []}, False),
            ({"backend": {"healthy": False}}, False),
        ]
        for change, expected in cases:
            self.assertEqual(expected, has_cluster_left(1, self.status | change), change)

    def test_attempts_share_an_inquiry_and_ignore_an_older_one(self) -> None:
        runtime = mock.Mock()
        detector = SilenceDetector(runtime, mock.AsyncMock(return_value=self.status))
        with mock.patch("ordo_client._silence.monotonic", return_value=100) as clock:
            detector.check(1, "a", 99.9, {"b"}, {})
            runtime.try_spawn.assert_not_called()
            detector.check(1, "a", 99, {"b"}, {})
            detector.check(1, "a", 98, {"b"}, {})
            self.assertEqual(2, runtime.try_spawn.call_count)
            for call in runtime.try_spawn.call_args_list:
                run_blocking(call.args[0])
            self.assertRaises(AttemptError, detector.check, 1, "a", 99, {"b"}, {})
            clock.return_value = 102
            detector.check(1, "a", 101, {"b"}, {})
            for call in runtime.try_spawn.call_args_list:
                call.args[0].close()

    def test_follower_is_frozen_if_another_member_answers_a_much_later_inquiry(self) -> None:
        cases: list[tuple[Any, float, float, bool]] = [
            ({}, 0.1, 0.01, True),
            ({"leader": None}, 0.1, 0.01, True),
            ({}, 0.09, 0.01, False),
            ({}, 0.5, 0.2, False),
            ({"leader": 1}, 1, 0.01, False),
            ({"backend": {"healthy": False}}, 1, 0.01, False),
        ]
        for change, head_start, round_trip, expected in cases:
            self.assertEqual(expected, is_frozen_follower(1, self.status | change, head_start, round_trip), change)

    def test_write_leaves_a_frozen_follower_that_the_cluster_has_not_noticed(self) -> None:
        def freeze(request: FakeMemberHandler) -> None:
            if "/next" in request.path or is_frozen.is_set():
                is_frozen.set()
                test_ended.wait()

        async def request_id() -> int:
            async with AsyncOrdoClient(self.endpoints, timeout=TIMEOUT, stall_timeout=TIMEOUT) as client:
                return await client.next_id("a", idempotency_key="b")

        is_frozen, test_ended = threading.Event(), threading.Event()
        self.addCleanup(test_ended.set)
        self.second.cluster["members"] = [{"id": 1, "term": 10}]
        self.first.on_request = freeze
        self.assertEqual(2, asyncio.run(request_id()))
        is_frozen.clear()
        with OrdoClient(self.endpoints, timeout=TIMEOUT, stall_timeout=TIMEOUT) as client:
            self.assertEqual(2, client.next_id("a"))

    def test_write_leaves_a_silent_member_that_the_cluster_has_left(self) -> None:
        async def request_id() -> int:
            async with AsyncOrdoClient(self.endpoints, timeout=TIMEOUT, stall_timeout=TIMEOUT) as client:
                return await client.next_id("a", idempotency_key="b")

        test_ended = threading.Event()
        self.addCleanup(test_ended.set)
        self.first.on_request = lambda request: "/next" in request.path and test_ended.wait()
        with OrdoClient(self.endpoints, timeout=TIMEOUT, stall_timeout=TIMEOUT) as client:
            self.assertEqual(2, client.next_id("a"))
        self.assertEqual(2, asyncio.run(request_id()))

    def test_successful_reads_do_not_keep_writes_at_a_member_with_a_full_disk(self) -> None:
        def read_during_write(request: FakeMemberHandler) -> None:
            if request.command == "POST":
                list(client.list_entries("a"))

        self.second.cluster["members"] = []
        self.first.result = {"entries": []}
        self.first.is_disk_full = True
        self.first.on_request = read_during_write
        with OrdoClient(self.endpoints, timeout=TIMEOUT, stall_timeout=TIMEOUT) as client:
            self.assertEqual(2, client.next_id("a", idempotency_key="b"))


class TokenTests(unittest.TestCase):
    def setUp(self) -> None:
        self.member = FakeMember(self)
        self.file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "token")
        self.replace_token("a")
        self.client = self.connect(token_file=self.file)

    def connect(self, **options: Any) -> OrdoClient:
        return self.enterContext(OrdoClient(self.member.address, timeout=TIMEOUT, stall_timeout=TIMEOUT, **options))

    def replace_token(self, token: str) -> None:
        """Swaps a symbolic link, as Kubernetes does."""
        self.file.with_name(token).write_text(f" {token}\n")
        self.file.with_name("link").symlink_to(token)
        self.file.with_name("link").replace(self.file)

    def revoke(self, request: FakeMemberHandler) -> None:
        self.member.revoked.add(request.headers["Authorization"])

    def test_file_is_read_again_and_its_last_token_is_kept(self) -> None:
        headers = []
        self.member.on_request = lambda request: headers.append(request.headers["Authorization"])
        changes: list[Any] = [lambda: self.replace_token("b"), lambda: self.file.write_text(""), self.file.unlink]
        for change in changes:
            change()
            self.client.next_id("a")
        self.assertEqual({"Bearer b"}, set(headers))

    def test_file_may_start_with_a_byte_order_mark(self) -> None:
        headers = []
        self.member.on_request = lambda request: headers.append(request.headers["Authorization"])
        for encoding in ["utf-8", "utf-16-le", "utf-16-be"]:
            self.file.write_bytes("\ufeffb\r\n".encode(encoding))
            self.connect(token_file=self.file).next_id("a")
        self.assertEqual({"Bearer b"}, set(headers))

    def test_token_of_a_file_needs_tls_except_on_loopback(self) -> None:
        self.assertRaisesRegex(ValueError, "without TLS", OrdoClient, "ordo1:7410", token_file=self.file)

    def test_write_is_retried_in_its_session_with_a_new_token(self) -> None:
        def rotate(request: FakeMemberHandler) -> None:
            if "/next" in request.path:
                sessions.append(request.body["session"])
                if len(sessions) == 1:
                    self.replace_token("b")
                    self.revoke(request)

        sessions: list[object] = []
        self.member.on_request = rotate
        self.assertEqual(1, self.client.next_id("a"))
        self.assertEqual([sessions[0]] * 2, sessions)

    def test_waiter_keeps_its_lease_if_the_token_expires_during_a_long_poll(self) -> None:
        def rotate(request: FakeMemberHandler) -> None:
            paths.append(request.path.partition("?")[0])
            if "/grant" in request.path and not self.member.revoked:
                self.replace_token("b")
                self.revoke(request)
                self.member.result = {"token": 7}

        paths: list[str] = []
        self.member.result = {"id": 1}
        self.member.on_request = rotate
        with self.client.lock("a", ttl=3600) as held:
            self.assertEqual(7, held.fence.token)
        self.assertEqual(1, paths.count("/v1/leases"))

    def test_rejection_is_reported_if_no_token_works(self) -> None:
        self.member.on_request = on_request = mock.Mock(side_effect=self.revoke)
        for client, attempts in [(self.client, 1), (self.connect(token=unique_name), 4)]:
            on_request.reset_mock()
            self.assertRaisesRegex(OrdoRejectedError, "unauthenticated", client.next_id, "a")
            self.assertEqual(attempts, on_request.call_count)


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

    def test_copies_of_a_process_get_different_ids(self) -> None:
        # A retry after a stall could have an unknown outcome, because another copy has discarded the responses.
        client = self.enterContext(OrdoClient(URL, timeout=TIMEOUT, stall_timeout=TIMEOUT))
        ids = [client.next_id(self.name)]
        invoker = client._current.invoker
        random_state = random.getstate()
        # The second copy finds its request number in use, and the fourth finds it discarded.
        for first_copy_count in [1, 2]:
            snapshot = invoker._session
            for count in [first_copy_count, 1]:
                invoker._session = copy.copy(snapshot)
                random.setstate(random_state)
                ids += [client.next_id(self.name) for _ in range(count)]
        self.assertEqual([1, 2, 3, 4, 5, 6], ids)

    def test_batch_of_document_numbers(self) -> None:
        call_api("PUT", f"sequences/{self.name}?format=R{{id}}")
        batch = self.client.next_numbers(self.name, datetime.date(2026, 12, 31), 2)
        self.assertEqual([("R1", 1), ("R2", 2)], [(issued.number, issued.id) for issued in batch])

    def test_must_exist_rejects_a_missing_name(self) -> None:
        for call in [
            lambda: self.client.next_id(self.name, must_exist=True),
            lambda: self.client.next_range(self.name, 2, must_exist=True),
            lambda: self.client.publish(self.name, "", must_exist=True),
            lambda: next(self.client.watch(self.name, must_exist=True)),
        ]:
            self.assertRaisesRegex(OrdoRejectedError, "-not-found", call)

    def test_second_entry_of_a_lock_fails_without_releasing_it(self) -> None:
        scope = self.client.lock(self.name, ttl=3600)
        with scope as held:
            self.assertRaisesRegex(RuntimeError, "only once", scope.__enter__)
            self.assertTrue(held.is_held)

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

    def test_asyncio_client_works_in_one_event_loop_after_another(self) -> None:
        client = AsyncOrdoClient(URL, timeout=TIMEOUT)
        self.assertEqual([1, 2], [asyncio.run(client.next_id(self.name)) for _ in range(2)])


class ConsumeTests(unittest.TestCase):
    def setUp(self) -> None:
        self.client = self.enterContext(OrdoClient(URL, timeout=TIMEOUT))
        self.name = unique_name()
        for text in "abc":
            self.client.publish(self.name, text)

    def get_next_offset(self) -> int:
        return int(call_api("GET", f"topics/{self.name}/consumers/worker")["nextOffset"])

    def wait_for_offset(self, offset: int) -> None:
        deadline = time.monotonic() + TIMEOUT
        while self.get_next_offset() != offset:
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.05)

    def consume_with_asyncio(self, handler: Callable[[Any], object]) -> None:
        async def consume() -> None:
            async with AsyncOrdoClient(URL, timeout=TIMEOUT) as client:
                await client.consume(self.name, "worker", handler)

        asyncio.run(consume())

    def test_failure_acknowledges_only_the_earlier_messages(self) -> None:
        def handle(message: Any) -> None:
            if message.text == "b":
                raise KeyboardInterrupt

        self.assertRaises(KeyboardInterrupt, self.client.consume, self.name, "worker", handle)
        self.assertEqual(2, self.get_next_offset())

    def test_cancellation_acknowledges_only_the_earlier_messages(self) -> None:
        async def handle(message: Any) -> None:
            task = asyncio.current_task()
            if task is not None and message.text == "b":
                task.cancel()
            await asyncio.sleep(0)

        self.assertRaises(asyncio.CancelledError, self.consume_with_asyncio, handle)
        self.assertEqual(2, self.get_next_offset())

    def test_slow_handler_does_not_hold_back_finished_messages(self) -> None:
        def handle(message: Any) -> None:
            if message.text == "b":
                self.wait_for_offset(2)
                raise EOFError

        self.assertRaises(EOFError, self.client.consume, self.name, "worker", handle)

    def test_slow_async_handler_does_not_hold_back_finished_messages(self) -> None:
        async def handle(message: Any) -> None:
            if message.text == "b":
                await asyncio.to_thread(self.wait_for_offset, 2)
                raise EOFError

        self.assertRaises(EOFError, self.consume_with_asyncio, handle)

    def test_handler_that_returns_unfinished_work_acknowledges_nothing(self) -> None:
        async def forget_to_await(message: Any) -> object:
            return asyncio.sleep(0)

        pool = self.enterContext(ThreadPoolExecutor(1))
        handlers: list[Callable[[Any], object]] = [
            lambda message: asyncio.sleep(0),
            lambda message: (byte for byte in message.data),
            lambda message: pool.submit(str, message),
        ]
        for handler in handlers:
            self.assertRaisesRegex(TypeError, "not acknowledged", self.client.consume, self.name, "worker", handler)
        self.assertRaisesRegex(TypeError, "not acknowledged", self.consume_with_asyncio, forget_to_await)
        self.assertEqual(1, self.get_next_offset())

    def test_consumer_waits_for_its_lock_and_releases_it(self) -> None:
        def fail(message: Any) -> None:
            raise EOFError

        name = f"{self.name}:consumer:worker"
        with ThreadPoolExecutor(1) as pool:
            with self.client.lock(name, ttl=TIMEOUT):
                self.assertRaisesRegex(RuntimeError, "already holds", self.client.consume, self.name, "worker", fail)
                standby = pool.submit(self.consume_with_asyncio, fail)
                while not call_api("GET", f"locks/{name}").get("waiters"):
                    self.assertFalse(standby.done())
                    time.sleep(0.05)
            self.assertRaises(EOFError, standby.result, TIMEOUT)
        with self.client.lock(name, wait=0) as held:
            self.assertTrue(held.is_held)

    def test_consumer_acquires_a_lost_lock_again_and_repeats_nothing(self) -> None:
        tokens: dict[str, int] = {}

        def handle(message: Any) -> None:
            self.assertNotIn(message.text, tokens)
            tokens[message.text] = call_api("GET", f"locks/{self.name}:consumer:worker")["holders"][0]["token"]
            if message.text == "b":
                raise EOFError
            self.client._current.leases.end_all()

        self.assertRaises(EOFError, self.client.consume, self.name, "worker", handle)
        self.assertGreater(tokens["b"], tokens["a"])

    def test_consumer_stops_when_its_lock_ends(self) -> None:
        texts = []
        with contextlib.ExitStack() as scope:
            held = scope.enter_context(self.client.lock(self.name, ttl=TIMEOUT))

            def handle(message: Any) -> None:
                texts.append(message.text)
                scope.close()

            with self.assertRaisesRegex(OrdoRejectedError, "no longer held"):
                self.client.consume(self.name, "worker", handle, lock=held)
        self.assertEqual((["a"], 1), (texts, self.get_next_offset()))


class AsyncClientTests(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self) -> None:
        self.client = await self.enterAsyncContext(AsyncOrdoClient(URL, timeout=TIMEOUT))
        self.name = unique_name()

    async def test_lock_is_lost_at_once_after_a_blocked_event_loop(self) -> None:
        async with self.client.lock(self.name, ttl=2) as held:
            with OrdoClient(URL, timeout=TIMEOUT) as rival, rival.lock(self.name):
                self.assertFalse(held.is_held)

    async def test_connection_that_ended_while_the_event_loop_was_blocked_is_not_used(self) -> None:
        member = FakeMember(self)
        handlers: list[FakeMemberHandler] = []
        member.on_request = handlers.append
        async with AsyncOrdoClient(member.address, timeout=TIMEOUT, stall_timeout=TIMEOUT) as client:
            await client.next_id("a", idempotency_key="b")
            ((connection,),) = client._current.invoker.members.pool._idle.values()
            self.assertTrue(connection.is_quiet())
            handlers[0].connection.shutdown(socket.SHUT_WR)
            deadline = time.monotonic() + TIMEOUT
            while connection.is_quiet():
                self.assertLess(time.monotonic(), deadline)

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

    async def test_holder_releases_its_lock_even_if_every_await_is_canceled(self) -> None:
        async with AsyncOrdoClient(URL, timeout=TIMEOUT, stall_timeout=TIMEOUT) as client:
            # Starlette cancels a request in this way.
            with anyio.CancelScope() as scope:
                async with client.lock(self.name, ttl=3600) as held:
                    scope.cancel()
                    await held.wait_lost()
        self.assertEqual(0, call_api("GET", f"locks/{self.name}")["holderCount"])

    async def test_canceled_waiter_leaves_the_queue(self) -> None:
        def count_waiters() -> Any:
            return call_api("GET", f"locks/{self.name}")["waiterCount"]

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
