"""Python registry, nodes and clients of the document's Chord protocol, for interoperability tests.

Usage: python3 peer.py <document.proto> <role> <arguments>

Each role writes JSON lines and exits when its standard input closes. The gRPC stubs are generated at startup.
"""
import importlib
import json
import os
import random
import sys
import tempfile
import threading
import zlib
from concurrent import futures

import grpc
from grpc_tools import protoc

TIMEOUT_S = 15

def generate(proto, folder):
    include, name = os.path.split(os.path.abspath(proto))
    if protoc.main(["protoc", f"-I{include}", f"--python_out={folder}", f"--grpc_python_out={folder}", name]) != 0:
        sys.exit("the stubs cannot be generated")
    sys.path.insert(0, folder)
    base = os.path.splitext(name)[0]
    return importlib.import_module(f"{base}_pb2"), importlib.import_module(f"{base}_pb2_grpc")

with tempfile.TemporaryDirectory(prefix="ordo-chord-stubs-") as stubs:
    pb, services = generate(sys.argv[1], stubs)

def emit(**fields):
    sys.stdout.write(json.dumps(fields) + "\n")  # A single write keeps threads from interleaving their output.
    sys.stdout.flush()

def stub(address):
    return services.ChordServicesStub(grpc.insecure_channel(address))

def entry(id, address):
    return f"({id}, {address})"

def serve(servicer, address):
    server = grpc.server(futures.ThreadPoolExecutor(max_workers=10))
    services.add_ChordServicesServicer_to_server(servicer, server)
    if server.add_insecure_port(address) == 0:
        sys.exit(f"{address} is taken")
    server.start()
    return server

class Registry(services.ChordServicesServicer):
    """A registry that draws IDs from Python's random generator and builds tables by walking the ring."""

    def __init__(self, bits):
        self.bits, self.size, self.nodes, self.lock = bits, 2 ** bits, {}, threading.Lock()
        random.seed(0)

    def successor(self, key_id):
        while key_id % self.size not in self.nodes:
            key_id += 1
        return key_id % self.size

    def register(self, request, context):
        with self.lock:
            if len(self.nodes) == self.size:
                return pb.register_output(id=-1, m="The chord is currently full")
            id = random.randint(0, self.size - 1)
            while id in self.nodes:
                id = random.randint(0, self.size - 1)
            self.nodes[id] = f"{request.ipaddr}:{request.port}"
            return pb.register_output(id=id, m=str(self.bits))

    def populate_finger_table(self, request, context):
        with self.lock:
            fingers = dict.fromkeys(self.successor(request.id + 2 ** i) for i in range(self.bits))
            predecessor = request.id - 1
            while predecessor % self.size not in self.nodes:
                predecessor -= 1
            return pb.pft_output(predecessor=predecessor % self.size, finger_table=[entry(id, self.nodes[id]) for id in fingers])

    def get_chord_info(self, request, context):
        with self.lock:
            return pb.gci_output(info=[entry(id, address) for id, address in self.nodes.items()])

    def connection_type(self, request, context):
        return pb.connection_type_output(type="Registry")

class Node(services.ChordServicesServicer):
    """A node that registers before it listens."""

    def __init__(self, registry, address):
        self.registry, self.address, self.texts, self.table = stub(registry), address, {}, None
        host, port = address.rsplit(":", 1)
        response = self.registry.register(pb.register_input(ipaddr=host, port=port), timeout=TIMEOUT_S)
        if response.id < 0:
            sys.exit(response.m)
        self.id, self.bits = response.id, int(response.m)
        self.populate()

    def populate(self):
        self.table = self.registry.populate_finger_table(pb.pft_input(id=self.id), timeout=TIMEOUT_S)

    def key_id_of(self, key):
        return zlib.adler32(key.encode()) % 2 ** self.bits

    def next_hop(self, key_id):
        """Returns the stub of the next hop, or None if this node owns the key."""
        ring_size = 2 ** self.bits
        if (key_id - self.table.predecessor - 1) % ring_size < (self.id - self.table.predecessor - 1) % ring_size + 1:
            return None
        fingers = [(int(text[1:text.index(",")]), text[text.index(",") + 2:-1]) for text in self.table.finger_table]
        distance = lambda id: (id - self.id) % ring_size
        best = fingers[0]
        for finger in fingers:
            if distance(best[0]) < distance(finger[0]) <= distance(key_id):
                best = finger
        return stub(best[1])

    def save(self, request, context):
        other = self.next_hop(self.key_id_of(request.key))
        if other:
            return other.save(request, timeout=TIMEOUT_S)
        if request.key in self.texts:
            return pb.save_output(state=False, message=str(self.id))
        self.texts[request.key] = request.text
        return pb.save_output(state=True, message=str(self.id))

    def remove(self, request, context):
        other = self.next_hop(self.key_id_of(request.key))
        if other:
            return other.remove(request, timeout=TIMEOUT_S)
        if self.texts.pop(request.key, None) is None:
            return pb.remove_output(state=False, message="the key you are trying to remove doesn't exists")
        return pb.remove_output(state=True, message=str(self.id))

    def find(self, request, context):
        other = self.next_hop(self.key_id_of(request.key))
        if other:
            return other.find(request, timeout=TIMEOUT_S)
        if request.key in self.texts:
            return pb.find_output(state=True, id=self.id, addr=self.address, message=f"True, {request.key} is saved in node {self.id}")
        return pb.find_output(state=False, message=f"False, {request.key} does not exist in node {self.id}")

    def get_finger_table(self, request, context):
        return pb.gft_output(id=self.id, finger_table=self.table.finger_table)

    def connection_type(self, request, context):
        return pb.connection_type_output(type="Node")

def run_ring(bits, registry, *nodes):
    servers = [serve(Registry(int(bits)), registry)]
    ring = []
    for address in nodes:
        ring.append(Node(registry, address))
        servers.append(serve(ring[-1], address))
    for node in ring:
        node.populate()
    emit(ids=[node.id for node in ring])
    sys.stdin.read()
    for server in servers:
        server.stop(None).wait()

def run_client(registry_address, node_address):
    """Makes the calls behind the original client's commands."""
    registry, node = stub(registry_address), stub(node_address)
    emit(
        types=[peer.connection_type(pb.connection_type_input()).type for peer in (registry, node)],
        info=list(registry.get_chord_info(pb.gci_input()).info),
        fingers=list(node.get_finger_table(pb.gft_input()).finger_table),
        messages=[
            node.save(pb.save_input(key="Kazan", text="text")).message,
            node.find(pb.find_input(key="Kazan")).message,
            node.remove(pb.remove_input(key="Kazan")).message,
            node.find(pb.find_input(key="Kazan")).message,
        ],
    )
    sys.stdin.read()


def run_ids(count):
    """Prints the IDs that Python's generator draws for rings of 1 to 31 bits."""
    for bits in range(1, 32):
        random.seed(0)
        emit(bits=bits, ids=[random.randint(0, 2 ** bits - 1) for _ in range(int(count))])

{"ring": run_ring, "client": run_client, "ids": run_ids}[sys.argv[2]](*sys.argv[3:])
