"""Calls every service through the stubs that protoc generates, and prints its name. Argument: HOST:PORT."""

import sys

import grpc
from ordo.v1 import audit_pb2, audit_pb2_grpc
from ordo.v1 import cluster_pb2, cluster_pb2_grpc
from ordo.v1 import consumers_pb2, consumers_pb2_grpc
from ordo.v1 import leases_pb2, leases_pb2_grpc
from ordo.v1 import locks_pb2, locks_pb2_grpc
from ordo.v1 import registers_pb2, registers_pb2_grpc
from ordo.v1 import sequences_pb2, sequences_pb2_grpc
from ordo.v1 import sessions_pb2, sessions_pb2_grpc
from ordo.v1 import topics_pb2, topics_pb2_grpc
from ordo.v1 import tree_pb2, tree_pb2_grpc
from ordo.v1 import users_pb2, users_pb2_grpc


class ServicePrinter(grpc.UnaryUnaryClientInterceptor):
    def intercept_unary_unary(self, continuation, details, request):
        print(details.method.split("/")[1])
        return continuation(details, request)


channel = grpc.intercept_channel(grpc.insecure_channel(sys.argv[1]), ServicePrinter())

cluster = cluster_pb2_grpc.ClusterServiceStub(channel)
assert cluster.GetCluster(cluster_pb2.GetClusterRequest()).members[0].role == cluster_pb2.MEMBER_ROLE_LEADER

sequences = sequences_pb2_grpc.SequenceServiceStub(channel)
sequences.CreateSequence(sequences_pb2.CreateSequenceRequest(name="invoices", format="INV-{id}"))
issued = sequences.Next(sequences_pb2.NextRequest(name="invoices", date="2026-12-31"))
assert issued.number == "INV-1" and not issued.HasField("replayed")
compressible = sequences_pb2.NextRequest(name="compressed", idempotency_key="k" * 200)
assert sequences.Next(compressible, compression=grpc.Compression.Gzip).first == 1

registers = registers_pb2_grpc.RegisterServiceStub(channel)
registers.VoidNumber(registers_pb2.VoidNumberRequest(name="invoices", number=issued.number, reason="Typo"))
parts = registers.ListEntries(registers_pb2.ListEntriesRequest(name="invoices"))
assert [entry.void_reason for part in parts for entry in part.entries] == ["Typo"]

audit = audit_pb2_grpc.AuditServiceStub(channel)
history = audit.ListAuditRecords(audit_pb2.ListAuditRecordsRequest(name="invoices"))
assert history.records[-1].details["reason"] == "Typo"

sessions = sessions_pb2_grpc.SessionServiceStub(channel)
session = sessions.CreateSession(sessions_pb2.CreateSessionRequest())
item = sessions_pb2.RequestItem(request_number=1, next={"name": "tickets"})
batch = sessions_pb2.ExecuteRequest(session_id=session.id, lowest_pending=1, items=[item])
for attempt in range(2):
    assert [reply.items[0].next.first for reply in sessions.Execute(iter([batch]))] == [1]

topics = topics_pb2_grpc.TopicServiceStub(channel)
topics.Publish(topics_pb2.PublishRequest(name="orders", messages=[{"data": b"\xff"}]))
assert topics.ReadMessages(topics_pb2.ReadMessagesRequest(name="orders")).messages[0].data == b"\xff"

consumers = consumers_pb2_grpc.ConsumerServiceStub(channel)
consumers.CreateConsumer(consumers_pb2.CreateConsumerRequest(topic="orders", name="billing"))
page = consumers.FetchMessages(consumers_pb2.FetchMessagesRequest(topic="orders", name="billing"))
consumers.Acknowledge(consumers_pb2.AcknowledgeRequest(topic="orders", name="billing", ack_id=page.ack_id))

leases = leases_pb2_grpc.LeaseServiceStub(channel)
lease = leases.CreateLease(leases_pb2.CreateLeaseRequest(ttl={"seconds": 3600}))

locks = locks_pb2_grpc.LockServiceStub(channel)
grant = locks.AcquireLock(locks_pb2.AcquireLockRequest(name="job", lease_id=lease.id))

tree = tree_pb2_grpc.NodeServiceStub(channel)
fence = {"lock_name": grant.name, "token": grant.token}
node = tree.CreateNode(tree_pb2.CreateNodeRequest(path="/app", data=b"on", fence=fence))
assert tree.GetNode(tree_pb2.GetNodeRequest(path=node.path)).data == b"on"

users = users_pb2_grpc.UserServiceStub(channel)
try:
    users.GetUser(users_pb2.GetUserRequest(name="missing"))
    sys.exit("GetUser found a user that does not exist.")
except grpc.RpcError as error:
    assert error.code() == grpc.StatusCode.NOT_FOUND
    assert dict(error.trailing_metadata())["ordo-error-code"] == "not-found"
