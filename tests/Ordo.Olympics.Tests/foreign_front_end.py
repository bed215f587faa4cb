"""A front end that takes part in the totally ordered multicast through multicastMsg and multicastAck.

Arguments: the dispatcher's address and the secret. It prints the name of each check that passes.
"""
import collections
import http.server
import json
import queue
import sys
import threading
import time
import urllib.request

PID = 7
dispatcher, secret = sys.argv[1:]


def call(server, *arguments):
    with urllib.request.urlopen(f"http://{server}/{'/'.join(map(str, arguments))}", timeout=60) as response:
        return json.load(response)


def succeeds(server, *arguments):
    response = call(server, *arguments)
    assert response["response"] == "success", (arguments, response)
    return response


def fails(reason, server, *arguments):
    response = call(server, *arguments)
    assert reason in response.get("message", ""), (arguments, response)


def wait_until(condition):
    deadline = time.monotonic() + 90
    while not condition():
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.02)


def orders():
    """How many requests each Ordo front end has delivered, and the senders of the latest ones."""
    return [call(server, "watch", "x")["status"]["orders"][0] for server in front_ends]


def all_delivered(count):
    return all(order["count"] == count for order in orders())


class Peer:
    """Lamport's algorithm, with one acknowledgment per message and member."""

    def __init__(self):
        self.lock = threading.RLock()
        self.clock = 0
        self.held_back = set()
        self.acks = collections.defaultdict(set)
        self.delivered = []
        self.outbox = queue.Queue()
        self.may_send = threading.Event()
        peer = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                peer.receive(*self.path.split("/")[1:])
                self.send_response(200)
                self.end_headers()

            def log_message(self, *_):
                pass

        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.address = f"127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, daemon=True).start()
        threading.Thread(target=self.send_in_order, daemon=True).start()

    def multicast(self, *arguments):
        self.outbox.put(arguments)
        self.receive(*arguments)

    def joined(self, clock):
        """Multicast calls can arrive before the response to joinMulticast, so the clock may already be ahead."""
        with self.lock:
            self.clock = max(self.clock, clock)

    def submit(self):
        with self.lock:
            self.clock += 1
            self.multicast("multicastMsg", self.clock, PID, self.clock)

    def receive(self, method, clock, origin, timestamp, acknowledged_by=None):
        with self.lock:
            self.clock = max(self.clock, int(clock)) + 1
            message = (int(timestamp), int(origin))
            if method == "multicastMsg":
                self.held_back.add(message)
                self.multicast("multicastAck", self.clock, origin, timestamp, self.address)
            else:
                self.acks[message].add(acknowledged_by)
            while self.held_back and self.acks[min(self.held_back)] == {self.address, *front_ends}:
                self.delivered.append(min(self.held_back))
                self.held_back.remove(self.delivered[-1])

    def send_in_order(self):
        while True:
            arguments = self.outbox.get()
            self.may_send.wait()
            for server in front_ends:
                succeeds(server, *arguments)
            self.outbox.task_done()


front_ends = succeeds(dispatcher, "getAllFrontEndServers")["servers"]
first, second = front_ends
peer = Peer()


def calls_from_outside_the_group_are_rejected():
    wait_until(lambda: all_delivered(0))
    fails("has not joined", first, "multicastMsg", 5, PID, 5)
    fails("has not joined", first, "multicastMsg", 5, 1, 5)
    fails("has not joined", first, "multicastAck", 2**63 - 1, 0, 2**63 - 1, second)
    fails("Invalid Request", first, "multicastMsg", 5, -1, 2**70)
    fails("Authentication Failed", first, "joinMulticast", PID, peer.address, "guess")
    fails("already running", first, "joinMulticast", 1, peer.address, secret)
    succeeds(first, "getScore", "Luge")
    wait_until(lambda: all_delivered(1))


def delivery_waits_for_the_acknowledgment():
    response = succeeds(first, "joinMulticast", PID, peer.address, secret)
    succeeds(first, "getScore", "Luge")
    wait_until(lambda: len(peer.delivered) == 1)  # Both front ends have acknowledged, but our acknowledgment has not left.
    assert all_delivered(1)
    peer.joined(response["clock"])  # The response is handled late, as if the multicast had overtaken it.
    peer.may_send.set()
    wait_until(lambda: all_delivered(2))


def impossible_timestamps_are_rejected():
    fails("out of range", first, "multicastMsg", 2**63 - 1, PID, 2**63 - 1)
    fails("out of range", first, "multicastAck", 2**63 - 1, 0, peer.clock, peer.address)
    fails("is not after", first, "multicastMsg", peer.clock, PID, peer.delivered[0][0])


def all_three_deliver_in_the_same_order():
    for _ in range(10):
        peer.submit()
        succeeds(first, "getScore", "Luge")
        succeeds(second, "getMedalTally", "Gaul")
    wait_until(lambda: len(peer.delivered) == 31 and all_delivered(32))
    senders = [origin for _, origin in peer.delivered]
    assert senders.count(PID) == 10
    assert all(order["recentSenders"][1:] == senders for order in orders()), (senders, orders())


def a_message_to_only_one_front_end_is_relayed_and_its_sender_removed():
    peer.outbox.join()
    timestamp = peer.clock + 1
    succeeds(first, "multicastMsg", timestamp, PID, timestamp)
    wait_until(lambda: all_delivered(33))
    fails("has not joined", first, "multicastMsg", timestamp + 1, PID, timestamp + 1)
    succeeds(second, "getScore", "Luge")
    wait_until(lambda: all_delivered(34))


for check in [
    calls_from_outside_the_group_are_rejected,
    delivery_waits_for_the_acknowledgment,
    impossible_timestamps_are_rejected,
    all_three_deliver_in_the_same_order,
    a_message_to_only_one_front_end_is_relayed_and_its_sender_removed,
]:
    check()
    print(check.__name__)
