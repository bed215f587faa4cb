"""A server of the Raft log replication lab, written from the assignment. It shares no code with Ordo.

    lab7_server.py ID CONFIG

It has the properties that matter in a cluster mixed with the server of github.com/DamirNabiull/DNP_lab6:

- Its log entries are Entry{index=1, term=2, command=3}, and it unpacks every command into a key and a value.
- It votes by the lab's rule (log length first, then the term at the candidate's last index), not by Raft's.
- It sends -1 for "no entry", appends no no-op, and serves clients only on ClientService.

It starts elections only after the line "campaign" on its input, and until the line "wait". A test uses this to decide
which kind of server leads. It prints the lab's state lines, and "Stored INDEX TERM COMMAND" for each new entry.
"""
import json
import os
import random
import sys
import tempfile
import threading
import time
from concurrent import futures

import grpc
from grpc_tools import protoc

HEARTBEAT_SECONDS = 0.05
CALL_TIMEOUT_SECONDS = 1
COMMIT_TIMEOUT_SECONDS = 5

with tempfile.TemporaryDirectory(prefix="ordo-raft-stubs-") as stubs:
    here = os.path.dirname(os.path.abspath(__file__))
    if protoc.main(["protoc", f"-I{here}", f"--python_out={stubs}", f"--grpc_python_out={stubs}", "published.proto"]):
        sys.exit("Could not compile published.proto.")
    sys.path.insert(0, stubs)
    import published_pb2 as pb
    import published_pb2_grpc as services


def spawn(function, *arguments):
    threading.Thread(target=function, args=arguments, daemon=True).start()


def call(address, method, request):
    """Returns the response, or None. Each call has its own connection, so a restarted server is reached at once."""
    with grpc.insecure_channel(address, options=[("grpc.use_local_subchannel_pool", 1)]) as channel:
        try:
            return getattr(services.RaftServiceStub(channel), method)(request, timeout=CALL_TIMEOUT_SECONDS)
        except grpc.RpcError:
            return None


class Node(services.RaftServiceServicer):
    def __init__(self, own_id, addresses):
        self.lock = threading.Condition()
        self.id, self.addresses = own_id, addresses
        self.peers = [peer for peer in addresses if peer != own_id]
        self.state, self.term, self.vote, self.leader = None, 0, None, None
        self.log, self.commit, self.values = [], 0, {}
        self.votes, self.next_index, self.match_index = set(), {}, {}
        self.may_campaign = False
        self.timeout = random.uniform(0.15, 0.3)
        self.reset_timer()

    def reset_timer(self):
        self.deadline = time.monotonic() + self.timeout

    def become(self, state, term):
        if term > self.term:
            self.vote, self.leader = None, None
        if (state, term) != (self.state, self.term):
            self.state, self.term = state, term
            print(f"I am a {state}. Term: {term}")

    def observe(self, term):
        if term > self.term:
            self.become("follower", term)

    def term_at(self, index):
        return self.log[index - 1].term if 1 <= index <= len(self.log) else -1

    def is_majority(self, count):
        return count > len(self.addresses) / 2

    def store(self, entry):
        self.log.append(entry)
        print(f"Stored {entry.index} {entry.term} {json.dumps(list(entry.command))}")

    def commit_up_to(self, index):
        while self.commit < index:
            key, value = self.log[self.commit].command
            self.values[key] = value
            self.commit += 1
        self.lock.notify_all()

    def RequestVote(self, request, context):
        with self.lock:
            self.observe(request.term)
            is_shorter = request.last_index < len(self.log)
            has_index = 0 < request.last_index <= len(self.log)
            conflicts = has_index and self.term_at(request.last_index) != request.last_term
            granted = request.term == self.term and self.vote in (None, request.id) and not (is_shorter or conflicts)
            if granted:
                self.vote = request.id
                self.reset_timer()
            return pb.TermResult(term=self.term, result=granted)

    def AppendEntries(self, request, context):
        with self.lock:
            if request.term < self.term:
                return pb.TermResult(term=self.term, result=False)
            self.become("follower", request.term)
            self.leader = request.id
            self.reset_timer()
            index = max(request.prev_index, 0)
            if index > 0 and self.term_at(index) != request.prev_term:
                return pb.TermResult(term=self.term, result=False)
            for entry in request.entries:
                index += 1
                if self.term_at(index) != entry.term:
                    del self.log[index - 1:]
                    self.store(entry)
            self.commit_up_to(min(request.commit, index))
            return pb.TermResult(term=self.term, result=True)

    def tick(self):
        with self.lock:
            if self.state == "leader" or time.monotonic() < self.deadline:
                return
            if self.state == "candidate":
                self.timeout = random.uniform(0.15, 0.3)
                self.become("follower", self.term)
            elif self.may_campaign:
                self.become("candidate", self.term + 1)
                self.vote, self.votes = self.id, {self.id}
                last = len(self.log)
                request = pb.VoteArgs(term=self.term, id=self.id, last_index=last, last_term=self.term_at(last))
                for peer in self.peers:
                    spawn(self.request_vote, peer, request)
            self.reset_timer()

    def request_vote(self, peer, request):
        response = call(self.addresses[peer], "RequestVote", request)
        with self.lock:
            if response is None:
                return
            self.observe(response.term)
            if not response.result or (self.state, self.term) != ("candidate", request.term):
                return
            self.votes.add(peer)
            if self.is_majority(len(self.votes)):
                self.become("leader", self.term)
                self.leader = self.id
                for follower in self.peers:
                    self.next_index[follower], self.match_index[follower] = len(self.log) + 1, 0
                    spawn(self.lead, follower, self.term)

    def lead(self, peer, term):
        while True:
            with self.lock:
                if (self.state, self.term) != ("leader", term):
                    return
                previous = self.next_index[peer] - 1
                request = pb.AppendArgs(
                    term=term, id=self.id, prev_index=previous or -1, prev_term=self.term_at(previous),
                    entries=self.log[previous:], commit=self.commit)
            response = call(self.addresses[peer], "AppendEntries", request)
            with self.lock:
                if response is not None:
                    self.observe(response.term)
                    if (self.state, self.term) == ("leader", term):
                        self.handle_append_response(peer, previous, len(request.entries), response.result)
            time.sleep(HEARTBEAT_SECONDS)

    def handle_append_response(self, peer, previous, count, accepted):
        if not accepted:
            self.next_index[peer] = max(previous, 1)
            return
        index = previous + count
        self.match_index[peer], self.next_index[peer] = index, index + 1
        copies = 1 + sum(match >= index for match in self.match_index.values())
        if self.is_majority(copies) and self.term_at(index) == self.term:
            self.commit_up_to(index)


class Clients(services.ClientServiceServicer):
    def __init__(self, node):
        self.node = node

    def GetLeader(self, request, context):
        leader = self.node.leader
        return pb.LeaderInfo(id=-1) if leader is None else pb.LeaderInfo(id=leader, address=self.node.addresses[leader])

    def SetVal(self, request, context):
        node = self.node
        with node.lock:
            if node.state != "leader":
                return pb.Success(success=False)
            index, term = len(node.log) + 1, node.term
            node.store(pb.LegacyEntry(index=index, term=term, command=[request.key, request.value]))
            committed = node.lock.wait_for(lambda: node.commit >= index, COMMIT_TIMEOUT_SECONDS)
            return pb.Success(success=committed and node.term_at(index) == term)

    def GetVal(self, request, context):
        values = self.node.values
        return pb.Found(success=request.key in values, value=values.get(request.key, "None"))


def run_timer(node):
    while True:
        time.sleep(0.01)
        node.tick()


def main():
    with open(sys.argv[2]) as config:
        addresses = {int(number): f"{host}:{port}" for number, host, port in map(str.split, config)}
    node = Node(int(sys.argv[1]), addresses)
    server = grpc.server(futures.ThreadPoolExecutor(max_workers=10))
    services.add_RaftServiceServicer_to_server(node, server)
    services.add_ClientServiceServicer_to_server(Clients(node), server)
    server.add_insecure_port(addresses[node.id])
    with node.lock:
        server.start()
        node.become("follower", 0)
    spawn(run_timer, node)
    for line in sys.stdin:
        node.may_campaign = line.strip() == "campaign"


main()
