"""Stands in for the programs of the original project, over stubs of original.proto.

    original_protocol.py client ADDRESS    Calls GetLeader, Suspend and GetLeader, and prints the results.
    original_protocol.py server ADDRESS    Serves clients, and grants every vote.
    original_protocol.py peer ADDRESS      Calls RequestVote and AppendEntries, and prints the results.
"""
import os
import sys
import tempfile
from concurrent import futures

import grpc
from grpc_tools import protoc

with tempfile.TemporaryDirectory(prefix="ordo-raft-stubs-") as stubs:
    here = os.path.dirname(os.path.abspath(__file__))
    if protoc.main(["protoc", f"-I{here}", f"--python_out={stubs}", f"--grpc_python_out={stubs}", "original.proto"]):
        sys.exit("Could not compile original.proto.")
    sys.path.insert(0, stubs)
    import original_pb2 as pb
    import original_pb2_grpc as services

role, address = sys.argv[1:]


class Server(services.RaftServiceServicer):
    def RequestVote(self, request, context):
        return pb.RequestVoteResponse(term=request.candidateTerm, result=True)

    def GetLeader(self, request, context):
        return pb.GetLeaderResponse(leaderId=1, address=address)

    def Suspend(self, request, context):
        print("suspend", request.period)
        return pb.SuspendResponse()


def call(method, request):
    with grpc.insecure_channel(address) as channel:
        try:
            response = getattr(services.RaftServiceStub(channel), method)(request)
            print("OK", *(getattr(response, field.name) for field in response.DESCRIPTOR.fields))
        except grpc.RpcError as error:
            print(error.code().name, error.details())


if role == "client":
    call("GetLeader", pb.GetLeaderRequest())
    call("Suspend", pb.SuspendRequest(period=3600))
    call("GetLeader", pb.GetLeaderRequest())
elif role == "peer":
    call("RequestVote", pb.RequestVoteRequest(candidateTerm=1000, candidateId=1))
    call("AppendEntries", pb.AppendEntriesRequest(leaderTerm=1000, leaderId=1))
else:
    server = grpc.server(futures.ThreadPoolExecutor(max_workers=1))
    services.add_RaftServiceServicer_to_server(Server(), server)
    server.add_insecure_port(address)
    server.start()
    print("listening")
    server.wait_for_termination()
