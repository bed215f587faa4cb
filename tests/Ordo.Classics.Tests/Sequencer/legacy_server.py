"""A server that shares no code with Ordo. It keeps nothing on disk, so it always starts by waiting for ID 1.

Arguments: the port and a mode.
  original  Has the faults of the original server. It closes the connection of an early ID, writes all IDs that become
            deliverable to the current connection, crashes on an empty message, and is blocked forever by a duplicate.
  correct   Keeps the connection of an early ID open until the ID is delivered, and acknowledges duplicates.
  ack       Responds with "ACK" instead of the ID.

Prints "ready", and then "received <bytes>" for each message and "delivered <id>" for each delivery.
"""
import contextlib
import heapq
import itertools
import socket
import sys

port, mode = int(sys.argv[1]), sys.argv[2]
held_back = []
arrivals = itertools.count()
delivered = 0


def acknowledge(connection, number):
    with contextlib.suppress(OSError):
        connection.sendall(b"%d" % number)


def handle_with_faults(connection, number):
    global delivered
    heapq.heappush(held_back, number)
    with connection:
        while held_back and held_back[0] == delivered + 1:
            delivered = heapq.heappop(held_back)
            print("delivered", delivered)
            acknowledge(connection, delivered)


def handle_correctly(connection, number):
    global delivered
    heapq.heappush(held_back, (number, next(arrivals), connection))
    while held_back and held_back[0][0] <= delivered + 1:
        number, _, sender = heapq.heappop(held_back)
        if number > delivered:
            delivered = number
            print("delivered", delivered)
        with sender:
            acknowledge(sender, number)


def handle_with_ack(connection, _):
    with connection, contextlib.suppress(OSError):
        connection.sendall(b"ACK")


handle = {"original": handle_with_faults, "correct": handle_correctly, "ack": handle_with_ack}[mode]
with socket.create_server(("127.0.0.1", port), backlog=10) as listener:
    print("ready")
    while True:
        accepted, _ = listener.accept()
        message = accepted.recv(1024)
        print("received", message)
        if message or mode == "original":
            handle(accepted, int(message))
