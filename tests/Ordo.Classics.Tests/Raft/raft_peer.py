"""Clients and a server of the Raft lab, over stubs of published.proto.

    raft_peer.py client            Reads lines of the form "ADDRESS SERVICE/METHOD JSON". For each, prints the response
                                   or {"error", "text"} as one line of JSON.
    raft_peer.py server ADDRESS    Runs a follower without a log that votes once per term and prints what it receives.
"""
import json
import os
import sys
import tempfile
from concurrent import futures

import grpc
from google.protobuf import json_format
from grpc_tools import protoc

TIMEOUT_SECONDS = 30

with tempfile.TemporaryDirectory(prefix="ordo-raft-stubs-") as stubs:
    here = os.path.dirname(os.path.abspath(__file__))
    if protoc.main(["protoc", f"-I{here}", f"--python_out={stubs}", f"--grpc_python_out={stubs}", "published.proto"]) != 0:
        sys.exit("Could not compile published.proto.")
    sys.path.insert(0, stubs)
    import published_pb2 as pb
    import published_pb2_grpc as services


def fields(message):
    """Returns all fields, including those with default values. For a oneof, returns only the field that is set."""
    values = {}
    for field in message.DESCRIPTOR.fields:
        if field.message_type is None:
            values[field.name] = getattr(message, field.name)
        elif message.HasField(field.name):
            values[field.name] = fields(getattr(message, field.name))
    return values


def call(address, path, text):
    service, method = path.split("/")
    request = getattr(pb, pb.DESCRIPTOR.services_by_name[service].methods_by_name[method].input_type.name)()
    # Its own connection each time: no earlier failure holds it back.
    with grpc.insecure_channel(address, options=[("grpc.use_local_subchannel_pool", 1)]) as channel:
        try:
            return fields(getattr(getattr(services, f"{service}Stub")(channel), method)(json_format.Parse(text, request), timeout=TIMEOUT_SECONDS))
        except grpc.RpcError as error:
            return {"error": error.code().name, "text": error.details()}


class Server(services.RaftServiceServicer):
    term, vote = 0, None

    def RequestVote(self, request, context):
        if request.term > self.term:
            self.term, self.vote = request.term, None
        granted = request.term == self.term and self.vote in (None, request.id)
        if granted:
            self.vote = request.id
            print(f"voted for {request.id}", flush=True)
        return pb.TermResult(term=self.term, result=granted)

    def AppendEntries(self, request, context):
        if request.term >= self.term:
            self.term = request.term
            print(f"follows {request.id}", flush=True)
        return pb.TermResult(term=self.term, result=request.term == self.term)


if sys.argv[1] == "client":
    for line in sys.stdin:
        print(json.dumps(call(*line.split(" ", 2))), flush=True)
else:
    server = grpc.server(futures.ThreadPoolExecutor(max_workers=1))
    services.add_RaftServiceServicer_to_server(Server(), server)
    server.add_insecure_port(sys.argv[2])
    server.start()
    print("listening", flush=True)
    server.wait_for_termination()
