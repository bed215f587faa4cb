"""A sequencer that sends the IDs 1 to N to each server in a random order, with ID 1 last.

It fails if a server responds before it has ID 1, or if a connection returns anything other than its own ID.
Arguments: the seed, N, and the ports of the servers.
"""
import random
import select
import socket
import sys

seed, count, *ports = (int(argument) for argument in sys.argv[1:])
shuffler = random.Random(seed)


def send(port, number):
    connection = socket.create_connection(("127.0.0.1", port))
    connection.sendall(b"%d" % number)
    return connection


def expect(connection, number):
    with connection, connection.makefile("rb") as stream:
        response = stream.read()
    assert response == b"%d" % number, f"sent {number}, received {response}"


for port in ports:
    early = {number: send(port, number) for number in shuffler.sample(range(2, count + 1), count - 1)}
    print("sent early IDs to", port)
    input()  # The test continues once the server has reported them all.
    answered, _, _ = select.select(list(early.values()), [], [], 0)
    assert not answered, f"{len(answered)} IDs were answered before ID 1 was sent"
    expect(send(port, 1), 1)
    for number, connection in early.items():
        expect(connection, number)
    expect(send(port, count), count)  # A duplicate is acknowledged at once.
