"""Python registry, nodes and clients of the classic Chord protocol, for interoperability tests.

Usage: python3 peer.py <classic.proto> <role> <arguments>

Each role writes JSON lines and exits when its standard input closes. The gRPC stubs are generated at startup.
"""
import importlib
import json
import os
import random
import sys
import tempfile
import threading
import time
import zlib
from concurrent import futures

import grpc
from grpc_tools import protoc

TIMEOUT_S = 15
POLL_INTERVAL_S = 0.2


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

    def deregister(self, request, context):
        with self.lock:
            existed = self.nodes.pop(request.id, None) is not None
        text = f"Node {request.id} was deleted successfully" if existed else f"The node {request.id} is not in the chord."
        return pb.deregister_output(state=existed, message=text)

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
    """A node that registers before it listens and then polls the registry.

    As in the reference implementation, an ID that is handed over without a key matches any key with that hash.
    """

    def __init__(self, registry, address):
        self.registry, self.address, self.texts, self.table, self.probed = stub(registry), address, {}, None, False
        host, port = address.rsplit(":", 1)
        response = self.registry.register(pb.register_input(ipaddr=host, port=port), timeout=TIMEOUT_S)
        if response.id < 0:
            sys.exit(response.m)
        self.id, self.bits = response.id, int(response.m)
        self.populate()

    def populate(self):
        table = self.registry.populate_finger_table(pb.pft_input(id=self.id), timeout=TIMEOUT_S)
        changed, self.table = table != self.table, table
        return changed

    def key_id_of(self, key):
        if key.isdigit():
            return int(key)
        return zlib.adler32(key.encode()) % 2 ** self.bits

    def stored_key(self, key):
        """Returns the name under which a key is stored, or None if it is absent."""
        return next((name for name in (key, str(self.key_id_of(key))) if name in self.texts), None)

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
        if self.stored_key(request.key) is not None:
            return pb.save_output(state=False, message=str(self.id))
        self.texts[request.key] = request.text
        return pb.save_output(state=True, message=str(self.id))

    def remove(self, request, context):
        other = self.next_hop(self.key_id_of(request.key))
        if other:
            return other.remove(request, timeout=TIMEOUT_S)
        if self.texts.pop(self.stored_key(request.key), None) is None:
            return pb.remove_output(state=False, message="the key you are trying to remove doesn't exists")
        return pb.remove_output(state=True, message=str(self.id))

    def find(self, request, context):
        other = self.next_hop(self.key_id_of(request.key))
        if other:
            return other.find(request, timeout=TIMEOUT_S)
        if self.stored_key(request.key) is not None:
            return pb.find_output(state=True, id=self.id, addr=self.address, message=f"True, {request.key} is saved in node {self.id}")
        return pb.find_output(state=False, message=f"False, {request.key} does not exist in node {self.id}")

    def deligate_ids(self, request, context):
        keys = [key for key in self.texts if self.key_id_of(key) in request.ids]
        return pb.deligate_output(key=[self.key_id_of(key) for key in keys], text=[self.texts.pop(key) for key in keys])

    def get_finger_table(self, request, context):
        if not self.probed:
            self.probed = True
            emit(probed=self.id)
        return pb.gft_output(id=self.id, finger_table=self.table.finger_table)

    def connection_type(self, request, context):
        return pb.connection_type_output(type="Node")


def poll(nodes, stop, changed=lambda: None):
    """Polls the registry's table, and keeps retrying if the registry is unreachable."""
    while not stop.wait(POLL_INTERVAL_S):
        for node in nodes:
            try:
                if node.populate():
                    changed()
            except grpc.RpcError as error:
                if error.code() != grpc.StatusCode.UNAVAILABLE:
                    raise


def run_node(registry, address):
    node = Node(registry, address)
    server = serve(node, address)
    stop = threading.Event()

    def emit_status():
        emit(id=node.id, m=node.bits, predecessor=node.table.predecessor, fingers=list(node.table.finger_table))

    emit_status()
    polling = threading.Thread(target=poll, args=([node], stop, emit_status))
    polling.start()
    sys.stdin.read()
    stop.set()
    polling.join()
    response = node.registry.deregister(pb.deregister_input(id=node.id), timeout=TIMEOUT_S)
    emit(left=node.id if response.state else None, message=response.message)
    server.stop(None).wait()


class ReferenceNode(Node):
    """Mimics the reference node, which stores values by ring ID and treats non-alphabetic keys as IDs."""

    def key_id_of(self, key):
        return super().key_id_of(key) if key.isalpha() else int(key)

    def fetch_range(self):
        """Asks the successor for the texts of this node's range."""
        ring_size = 2 ** self.bits
        count = (self.id - self.table.predecessor - 1) % ring_size + 1
        successor = self.successor()
        if successor != self.address:
            ids = [(self.id - i) % ring_size for i in range(count)]
            response = stub(successor).deligate_ids(pb.deligate_input(ids=ids), timeout=TIMEOUT_S, wait_for_ready=True)
            self.texts.update(zip(response.key, response.text))

    def successor(self):
        text = self.table.finger_table[0]
        return text[text.index(",") + 2:-1]

    def deligate_ids(self, request, context):
        removed = [(id, self.texts.pop(id)) for id in request.ids if id in self.texts]
        return pb.deligate_output(key=[id for id, _ in removed], text=[text for _, text in removed])

    def save(self, request, context):
        key_id = self.key_id_of(request.key)
        other = self.next_hop(key_id)
        if other:
            return other.save(request, timeout=TIMEOUT_S)
        if key_id in self.texts:
            return pb.save_output(state=False, message=str(self.id))
        self.texts[key_id] = request.text
        return pb.save_output(state=True, message=str(self.id))

    def remove(self, request, context):
        key_id = self.key_id_of(request.key)
        other = self.next_hop(key_id)
        if other:
            return other.remove(request, timeout=TIMEOUT_S)
        if self.texts.pop(key_id, None) is None:
            return pb.remove_output(state=False, message="the key you are trying to remove doesn't exists")
        return pb.remove_output(state=True, message=str(self.id))

    def find(self, request, context):
        key_id = self.key_id_of(request.key)
        other = self.next_hop(key_id)
        if other:
            return other.find(request, timeout=TIMEOUT_S)
        if key_id in self.texts:
            return pb.find_output(state=True, id=self.id, addr=self.address, message=f"True, {request.key} is saved in node {self.id}")
        return pb.find_output(state=False, id=self.id, addr=self.address, message=f"False, {request.key} does not exist in node {self.id}")


def run_reference(registry, address):
    """Runs a node. On shutdown, it deregisters, waits, and saves all of its values on its successor."""
    node = ReferenceNode(registry, address)
    node.fetch_range()
    server = serve(node, address)
    stop = threading.Event()

    def poll():
        while not stop.wait(1):
            node.populate()

    polling = threading.Thread(target=poll)
    polling.start()
    emit(id=node.id)
    sys.stdin.read()
    stop.set()
    polling.join()
    node.registry.deregister(pb.deregister_input(id=node.id), timeout=TIMEOUT_S)
    emit(left=node.id)
    time.sleep(1.5)
    successor = stub(node.successor())
    entries = list(node.texts.items())
    for key_id, text in entries:
        successor.save(pb.save_input(key=str(key_id), text=text), timeout=TIMEOUT_S)
    emit(saved=len(entries))
    server.stop(None).wait()


def run_facade(registry, node):
    """Mimics a client that reads the node ID from the second word of a save reply, or from a whole other reply."""
    with tempfile.TemporaryDirectory(prefix="ordo-chord-stubs-") as folder:
        fpb, fservices = generate(os.path.join(os.path.dirname(sys.argv[1]), "facade.proto"), folder)
    ring = fservices.RegistryClientServiceStub(grpc.insecure_channel(registry))
    node_stub = fservices.NodeServiceStub(grpc.insecure_channel(node))
    save = lambda text: node_stub.save(fpb.SaveRequest(key="Kazan", text=text), timeout=TIMEOUT_S)
    find = lambda: node_stub.find(fpb.FindRemoveRequest(key="Kazan"), timeout=TIMEOUT_S)
    remove = lambda: node_stub.remove(fpb.FindRemoveRequest(key="Kazan"), timeout=TIMEOUT_S)
    first, again = save("text"), save("another")
    emit(
        types=[ring.connect(fpb.Empty(), timeout=TIMEOUT_S).type, node_stub.connect(fpb.Empty(), timeout=TIMEOUT_S).type],
        ring=[str(item.id) for item in ring.get_chord_info(fpb.Empty(), timeout=TIMEOUT_S)],
        table=[str(item.id) for item in node_stub.get_finger_table(fpb.Empty(), timeout=TIMEOUT_S)],
        actions=[first.message.split()[1], str(again.status), find().message, remove().message, str(remove().status), str(first.status), str(find().status)],
    )
    sys.stdin.read()


def run_ring(bits, registry, *nodes):
    servers = [serve(Registry(int(bits)), registry)]
    ring = []
    for address in nodes:
        ring.append(Node(registry, address))
        servers.append(serve(ring[-1], address))
    for node in ring:
        node.populate()
    emit(ids=[node.id for node in ring])
    stop = threading.Event()
    polling = threading.Thread(target=poll, args=(ring, stop))
    polling.start()
    sys.stdin.read()
    stop.set()
    polling.join()
    for server in servers:
        server.stop(None).wait()


def status_of(call):
    try:
        call()
        return "OK", ""
    except grpc.RpcError as error:
        return error.code().name, error.details()


def run_session(address, nodes, first_port):
    """Replays the published example session as a registry client."""
    registry = stub(address)
    responses = [
        registry.register(pb.register_input(ipaddr="127.0.0.1", port=str(int(first_port) + i)), timeout=TIMEOUT_S, wait_for_ready=True) for i in range(int(nodes))
    ]
    ids = [output.id for output in responses]
    tables = [registry.populate_finger_table(pb.pft_input(id=id), timeout=TIMEOUT_S) for id in ids if id >= 0]
    emit(
        ids=ids,
        m=[output.m for output in responses],
        type=registry.connection_type(pb.connection_type_input(), timeout=TIMEOUT_S).type,
        info=list(registry.get_chord_info(pb.gci_input(), timeout=TIMEOUT_S).info),
        predecessors=[table.predecessor for table in tables],
        fingers=[list(table.finger_table) for table in tables],
        unknown=status_of(lambda: registry.populate_finger_table(pb.pft_input(id=-5), timeout=TIMEOUT_S)),
        invalid_host=status_of(lambda: registry.register(pb.register_input(ipaddr="", port="x"), timeout=TIMEOUT_S)),
        save=status_of(lambda: registry.save(pb.save_input(key="k", text="t"), timeout=TIMEOUT_S)),
        left=[registry.deregister(pb.deregister_input(id=ids[0]), timeout=TIMEOUT_S).message for _ in range(2)],
    )
    sys.stdin.read()


def run_ids(count):
    """Prints the IDs that Python's generator draws for rings of 1 to 31 bits."""
    for bits in range(1, 32):
        random.seed(0)
        emit(bits=bits, ids=[random.randint(0, 2 ** bits - 1) for _ in range(int(count))])


{"node": run_node, "reference": run_reference, "facade": run_facade, "ring": run_ring, "session": run_session, "ids": run_ids}[sys.argv[2]](*sys.argv[3:])
