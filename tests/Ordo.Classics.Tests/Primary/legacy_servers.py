"""Legacy servers that know only the published methods. Server 1 is the primary.

Arguments: PORT_START_RANGE, NO_OF_SERVERS, then the numbers of the servers to run.
Prints every call of update_id and insert_into_queue that one of them receives.
"""
import queue
import sys
import threading
from xmlrpc.client import ServerProxy
from xmlrpc.server import SimpleXMLRPCServer

first_port, server_count, *numbers = map(int, sys.argv[1:])
print_lock = threading.Lock()


def report(line):
    with print_lock:
        print(line)


def connect(number):
    return ServerProxy(f"http://127.0.0.1:{first_port + number - 1}", allow_none=True)


def listen(port, *functions):
    server = SimpleXMLRPCServer(("127.0.0.1", port), allow_none=True, logRequests=False)
    for function in functions:
        server.register_function(function)
    threading.Thread(target=server.serve_forever).start()


def run_primary():
    last_id = 0

    def insert_into_queue(requester):
        nonlocal last_id
        report(f"1 insert_into_queue({requester!r})")
        last_id += 1
        for backup in sorted(range(2, server_count + 1), key=lambda backup: backup == requester):
            connect(backup).update_id(str(last_id), str(requester))

    listen(first_port, insert_into_queue)


def run_backup(number):
    own_ids = queue.Queue()

    def update_id(new_id, requester):
        report(f"{number} update_id({new_id!r}, {requester!r})")
        if requester == str(number):
            own_ids.put(int(new_id))

    def get_id():
        connect(1).insert_into_queue(number)
        return own_ids.get()

    listen(first_port + number - 1, update_id)
    listen(first_port + number - 1 + 1000, get_id)


for each in numbers:
    if each == 1:
        run_primary()
    else:
        run_backup(each)
report("listening")
