"""A server of the replicated file system, written from the description of the wire protocol. It stores nothing.

Usage: files_peer.py follower|leader NUMBER SERVER_PORT LEADER_PORT OTHER_SERVER_PORT OTHER_LEADER_PORT

It prints every message that it receives, after the name of the port that carried it. As a follower it acknowledges
everything. As a leader it completes the handshake, and then never proposes anything.
"""
import base64
import socket
import sys
import threading
import time

role, number = sys.argv[1:3]
server_port, leader_port, other_server_port, other_leader_port = map(int, sys.argv[3:])
output_lock = threading.Lock()
session_lock = threading.Lock()
accepted_epoch = 0


def send(connection, *elements):
    connection.sendall(b"-".join(base64.b64encode(str(element).encode()) for element in elements) + b"\n")


def receive(connection, port_name):
    for line in connection.makefile("rb"):
        message = [base64.b64decode(element).decode() for element in line.rstrip(b"\n").split(b"-")]
        if not message[0].startswith("heartbeat"):
            with output_lock:
                print(f"{port_name}: {'|'.join(message)}")
        yield message


def in_background(function, *arguments):
    def run():
        try:
            function(*arguments)
        except OSError:
            pass  # The other server has closed the connection, and will start over.

    threading.Thread(target=run, daemon=True).start()


def serve(listener, handler):
    while True:
        in_background(handler, listener.accept()[0])


def elect(connection):
    for message in receive(connection, "own server port"):
        with socket.create_connection(("127.0.0.1", other_server_port)) as other:
            if message[0] == "election" and role == "leader":
                send(other, "higher_id", number, 1000, 0)
                send(other, "coordinator", number, 1000, 0, 1, 55)
            elif message[0] == "election":
                send(other, "lower_id", number, 0, 0)
                send(other, "election", number, 0, 0)
            elif message[0] == "coordinator" and role == "leader":
                send(other, "coordinator", number, 1000, 0, 1, 55)
            elif message[0] == "coordinator":
                in_background(follow, message[5])


def follow(token):
    global accepted_epoch
    if not session_lock.acquire(blocking=False):
        return
    try:
        with socket.create_connection(("127.0.0.1", other_leader_port)) as leader:
            leader.settimeout(2)
            send(leader, "follower_info", number, 0, 0, 77, accepted_epoch, 0, 0, token)
            for kind, *fields in receive(leader, "other leader port"):
                if kind == "heartbeat":
                    send(leader, "heartbeat_acknowledge", *fields)
                elif kind == "new_epoch":
                    accepted_epoch = int(fields[0])
                    send(leader, "epoch_acknowledge")
                elif kind == "new_leader":
                    send(leader, "new_leader_acknowledge")
                elif kind == "transaction_proposal" and fields[3] != "-1":
                    send(leader, "transaction_acknowledge", *fields)
    finally:
        session_lock.release()


def lead(follower):
    def send_heartbeats():
        while True:
            time.sleep(0.1)
            send(follower, "heartbeat", 1)

    for kind, *fields in receive(follower, "own leader port"):
        if kind == "follower_info":
            send(follower, "leader_info", fields[3])
            committed_count = fields[5]  # A follower that reconnects already has the transaction.
            send(follower, "history_replay", committed_count)
            if committed_count == "0":
                send(follower, "transaction_commit", "create replayed", 999, 0, -1, 0)
            send(follower, "new_leader", 1000, 1)
            send(follower, "new_leader_commit", 1000)
            in_background(send_heartbeats)


in_background(serve, socket.create_server(("127.0.0.1", server_port)), elect)
in_background(serve, socket.create_server(("127.0.0.1", leader_port)), lead)
print("listening")
sys.stdin.read()
