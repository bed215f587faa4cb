"""Concurrent clients that call get_id with Python's standard library.

Arguments: the number of calls for each client, then one port for each client.
Prints one line for each client, with its IDs in the order in which it received them.
"""
import sys
import xmlrpc.client
from concurrent.futures import ThreadPoolExecutor

calls, ports = int(sys.argv[1]), sys.argv[2:]


def run_client(port):
    server = xmlrpc.client.ServerProxy(f"http://127.0.0.1:{port}")
    return [server.get_id() for _ in range(calls)]


with ThreadPoolExecutor(len(ports)) as pool:
    for ids in pool.map(run_client, ports):
        print(*ids)
