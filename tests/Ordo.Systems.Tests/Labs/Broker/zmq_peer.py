"""The roles of the ZeroMQ lab, with pyzmq: zmq_peer.py client|primer|gcd|upper|stuck|server|malformed PORT…"""
import math
import os
import sys

import zmq

role, ports = sys.argv[1], [int(port) for port in sys.argv[2:]]
context = zmq.Context()


def connected(kind, port):
    socket = context.socket(kind)
    socket.connect(f"tcp://localhost:{port}")
    return socket


def bound(kind, port):
    socket = context.socket(kind)
    socket.bind(f"tcp://127.0.0.1:{port}")
    return socket


def client():
    lines, subscriber = connected(zmq.REQ, ports[0]), connected(zmq.SUB, ports[1])
    subscriber.subscribe("")
    poller = zmq.Poller()
    poller.register(subscriber, zmq.POLLIN)
    poller.register(sys.stdin.fileno(), zmq.POLLIN)
    buffer = b""
    while True:
        ready = dict(poller.poll())
        if subscriber in ready:
            print(subscriber.recv_string(), flush=True)
        if sys.stdin.fileno() in ready:
            read = os.read(sys.stdin.fileno(), 65536)
            if not read:
                return
            *complete_lines, buffer = (buffer + read).split(b"\n")
            for line in complete_lines:
                lines.send(line)
                print("reply", lines.recv_string(), flush=True)


def is_prime(number):
    return number > 1 and all(number % divisor for divisor in range(2, math.isqrt(number) + 1))


def worker(keyword, handle):
    requests, responses = connected(zmq.SUB, ports[0]), connected(zmq.PUB, ports[1])
    requests.subscribe(keyword)
    while True:
        try:
            responses.send_string(handle(requests.recv_string().split(" ")[1:]))
        except (ValueError, IndexError):
            pass


def stuck():
    """A worker that prints each request and never answers."""
    requests = connected(zmq.SUB, ports[0])
    requests.subscribe("isprime")
    while True:
        print("received", requests.recv_string(), flush=True)


def server():
    lines, clients = bound(zmq.REP, ports[0]), bound(zmq.PUB, ports[1])
    requests, responses = bound(zmq.PUB, ports[2]), bound(zmq.SUB, ports[3])
    responses.subscribe("")
    poller = zmq.Poller()
    poller.register(lines, zmq.POLLIN)
    poller.register(responses, zmq.POLLIN)
    while True:
        ready = dict(poller.poll())
        if lines in ready:
            line = lines.recv_string()
            lines.send_string("received")
            (requests if line.startswith(("isprime", "gcd")) else clients).send_string(line)
        if responses in ready:
            clients.send_string(responses.recv_string())


def malformed():
    """Sends malformed messages, and then a valid request."""
    dealer = connected(zmq.DEALER, ports[0])
    for message in ([b"no way back"], [b""], [b"", b""], [b"", b"two", b"frames"], [b"", b"\xff\xfe"], [b"", b"isprime \xff"], [b"x"] * 200):
        dealer.send_multipart(message)
    huge = connected(zmq.DEALER, ports[0])
    huge.send_multipart([b"", b"h" * 1_000_000])
    requester = connected(zmq.REQ, ports[0])
    requester.send_string("after the odd ones")
    print("reply", requester.recv_string(), flush=True)
    context.destroy(linger=0)


roles = {
    "client": client,
    "server": server,
    "malformed": malformed,
    "stuck": stuck,
    "upper": lambda: worker("upper", lambda words: words[0].upper()),
    "primer": lambda: worker("isprime", lambda words: f"{int(words[0])} is {'prime' if is_prime(int(words[0])) else 'not prime'}"),
    "gcd": lambda: worker("gcd", lambda words: f"gcd for {words[0]} {words[1]} is {math.gcd(int(words[0]), int(words[1]))}"),
}
roles[role]()
