"""Runs kazoo's own test suite against servers that the parent process controls.

Usage: kazoo_suite.py HOST:PORT,HOST:PORT,... [PYTEST_ARGUMENT...]

When a test stops or starts a server, this program prints "stop server N" or "start server N" and waits for a line on
standard input. Servers are numbered from 1.

The suite assumes an idle machine. For example, it sleeps for 0.1 seconds and then expects several requests to have
finished. This program makes those assumptions true at any speed. It changes no test and retries none.

- Threads are cooperative, and a client handles a packet only when all other threads are blocked.
- The clock of the tests stands still while a client waits for a server. The parent process detects a hang.
- The clients of one test start at the same server, because some tests read another client's write without a sync.
- Sessions have the longest timeout. The tests simulate expiry in the client and never wait for it.
"""

from gevent import monkey

# This must precede the other imports. Python's own Event stays, because it waits through Condition.wait.
monkey.patch_all(Event=False, dns=False)

import contextlib
import os
import sys
import threading
import time
import weakref

import gevent
import gevent.socket
import kazoo.tests
import pytest
from kazoo.client import KazooClient
from kazoo.handlers.threading import SequentialThreadingHandler
from kazoo.protocol.connection import _SESSION_EXPIRED, ConnectionHandler
from kazoo.retry import KazooRetry
from kazoo.testing import harness

# The other modules test SASL, other concurrency libraries, or code that needs no server.
MODULES = "barrier cache client connection counter election lease lock partitioner party queue watchers".split()
SUPPORTED_FEATURES = "not TestReconfig and not TestReadOnlyMode"
SESSION_TIMEOUT_SECONDS = 40
TICK_SECONDS = 0.02

clients = weakref.WeakSet()


class Clock:
    """A clock that advances only while every thread is blocked and nothing waits for a server."""

    def __init__(self):
        self.now = time.time()
        self._pauses = 0
        self._ticked = threading.Condition()

    def run(self):
        while True:
            gevent.sleep(TICK_SECONDS)
            gevent.idle()
            awaits_reply = any(client.connected and (client._queue or client._pending) for client in clients)
            if not awaits_reply and not self._pauses:
                with self._ticked:
                    self.now += TICK_SECONDS
                    self._ticked.notify_all()

    def sleep(self, seconds):
        deadline = self.now + seconds
        with self._ticked:
            self._ticked.wait_for(lambda: self.now > deadline)

    @contextlib.contextmanager
    def paused(self):
        self._pauses += 1
        try:
            yield
        finally:
            self._pauses -= 1


clock = Clock()


def around(owner, name):
    """Replaces a method with the decorated function, which receives the original method as its first argument."""

    def install(replacement):
        original = getattr(owner, name)
        setattr(owner, name, lambda *args, **kwargs: replacement(original, *args, **kwargs))

    return install


@around(threading.Condition, "wait")
def wait_on_test_clock(wait, condition, timeout=None):
    if not timeout:
        return wait(condition, timeout)
    deadline = clock.now + timeout
    while clock.now < deadline:
        if wait(condition, TICK_SECONDS):
            return True
    return False


@around(KazooRetry, "__init__")
def retry_on_test_clock(initialize, *args, **options):
    initialize(*args, **{**options, "sleep_func": clock.sleep})


@around(KazooClient, "__init__")
def configure_client(initialize, client, *args, **options):
    options.update(timeout=SESSION_TIMEOUT_SECONDS, randomize_hosts=False)
    initialize(client, *args, **options)
    clients.add(client)


@around(ConnectionHandler, "_connect")
def connect_with_paused_clock(connect, *args):
    with clock.paused():
        return connect(*args)


@around(SequentialThreadingHandler, "select")
def select_in_fixed_order(select, *args):
    """Makes the order of a client's steps independent of how fast the server replies."""
    gevent.idle()
    readable, writable, failed = select(*args)
    # kazoo serves the first readable socket. Reversing the list puts queued requests before replies.
    return readable[::-1], writable, failed


@around(ConnectionHandler, "_send_request")
def finish_requests_before_expiry(send, connection, read_timeout, connect_timeout):
    """A simulated expiry leaves the session alive, so its requests could otherwise overtake those of the next one."""
    client = connection.client
    if client._pending and client._queue and client._queue[0][0] is _SESSION_EXPIRED:
        connection._read_socket(read_timeout)
    else:
        send(connection, read_timeout, connect_timeout)


class Server:
    """Takes the place of a ZooKeeper process in kazoo's harness."""

    running = True  # Every test restarts the servers that it stops.

    def __init__(self, number, address):
        self.number = number
        self.address = address

    def stop(self):
        self._request("stop")

    def run(self):
        self._request("start")

    def _request(self, action):
        with clock.paused():
            print(f"\n{action} server {self.number}")
            gevent.socket.wait_read(sys.stdin.fileno())
            input()


class Cluster:
    """A pytest plugin that puts a different server first for each test."""

    def __init__(self, addresses):
        self.servers = [Server(number, address) for number, address in enumerate(addresses, start=1)]

    def pytest_runtest_logstart(self):
        self.servers.append(self.servers.pop(0))


def main():
    cluster = Cluster(sys.argv[1].split(","))
    harness.get_global_cluster = lambda: cluster.servers

    time.time = lambda: clock.now
    time.sleep = SequentialThreadingHandler.sleep_func = clock.sleep
    gevent.spawn(clock.run)

    # The cache tests prefer these handlers, which would bypass the clock. This makes their import fail.
    sys.modules["kazoo.handlers.gevent"] = sys.modules["kazoo.handlers.eventlet"] = None
    sys.dont_write_bytecode = True
    os.environ["PYTEST_DISABLE_PLUGIN_AUTOLOAD"] = "1"
    os.chdir(os.path.dirname(kazoo.tests.__file__))

    options = ["--verbose", "--capture=no", "--color=no", "--tb=short", "--disable-warnings", "-p", "no:cacheprovider"]
    files = [f"test_{module}.py" for module in MODULES]
    status = pytest.main([*options, "-k", SUPPORTED_FEATURES, *files, *sys.argv[2:]], plugins=[cluster])
    os._exit(status)  # Some tests leave threads running.


main()
