"""Clients of a sequencer. Each connection sends "get" or nothing, and receives its ID with a single read.

Prints one ID per line. Arguments: the port, the number of connections, how many are open at once, and what they send.
"""
import socket
import sys
import threading

port, connections, concurrency, request = int(sys.argv[1]), int(sys.argv[2]), int(sys.argv[3]), sys.argv[4]
lock = threading.Lock()
remaining = connections


def get_ids():
    global remaining
    while True:
        with lock:
            if remaining == 0:
                return
            remaining -= 1
        with socket.create_connection(("localhost", port)) as sequencer:
            if request == "get":
                sequencer.sendall(b"get")
            response = sequencer.recv(1024).decode()
        with lock:
            print(response)


threads = [threading.Thread(target=get_ids) for _ in range(concurrency)]
for thread in threads:
    thread.start()
for thread in threads:
    thread.join()
