"""Requests IDs from Ordo singly, as a range, with an idempotency key, and in bulk. Usage: python3 next.py [COUNT]"""
import os
import queue
import sys
import time

import grpc
from ordo.v1 import sequences_pb2 as sequences, sequences_pb2_grpc, sessions_pb2 as sessions, sessions_pb2_grpc

MEMBERS = os.environ.get("ORDO_SERVER", "127.0.0.1:7410,127.0.0.1:7420,127.0.0.1:7430").split(",")
LIMIT_S = 10  # The time limit for retries.
CALL_S = 8  # The timeout of one attempt. A member responds within 5 s.
WINDOW = 1000  # The limit for pending requests. A session allows 1,024.

channels = [grpc.insecure_channel(member) for member in MEMBERS]
sequence_stubs = [sequences_pb2_grpc.SequenceServiceStub(channel) for channel in channels]
session_stubs = [sessions_pb2_grpc.SessionServiceStub(channel) for channel in channels]


class Rejected(Exception):
    """The request had no effect, and a retry would fail too."""


class Unavailable(Exception):
    """The request had no effect, so it is safe to retry."""


class OutcomeUnknown(Exception):
    """The request may have taken effect. Retry with the same key."""


def call(stubs, method, request, repeatable):
    """Tries the members in turn. After an unknown outcome, retries only a repeatable request."""
    until = time.monotonic() + LIMIT_S
    failure, in_doubt, attempt = None, False, 0
    while time.monotonic() < until:
        try:
            return getattr(stubs[attempt % len(stubs)], method)(request, timeout=CALL_S)
        except grpc.RpcError as error:
            failure = error
        code = dict(failure.trailing_metadata() or ()).get("ordo-error-code")
        if code not in (None, "unavailable", "outcome-unknown"):
            raise Rejected(f"{failure.code().name} ({code}): {failure.details()}")
        # Only the code "unavailable" guarantees that the request had no effect. An error without a code
        # comes from the gRPC library, and the connection may have failed after the request was sent.
        in_doubt |= code != "unavailable"
        if in_doubt and not repeatable:
            break
        attempt += 1
        time.sleep(0.1)
    raise (OutcomeUnknown if in_doubt else Unavailable)(f"{failure.code().name}: {failure.details()}")


def next_ids(name, count=1, key=None):
    request = sequences.NextRequest(name=name, count=count, idempotency_key=key)
    ids = call(sequence_stubs, "Next", request, repeatable=key is not None)
    return range(ids.first, ids.last + 1, ids.step or 1)


def next_many(name, total):
    """Requests IDs over a stream. Requests are numbered in a session, so a retry on any member is safe."""
    session = call(session_stubs, "CreateSession", sessions.CreateSessionRequest(), repeatable=True).id
    request = sequences.NextRequest(name=name)
    ids, pending, last_number, attempt = [], set(), 0, 0
    while len(ids) < total:
        batches = queue.SimpleQueue()
        retries = sorted(pending)  # Resend the pending requests of the previous stream.
        try:
            responses = session_stubs[attempt % len(session_stubs)].Execute(iter(batches.get, None), timeout=30)
            while len(ids) < total:
                lowest = min(pending, default=last_number + 1)
                new = range(last_number + 1, min(total + 1, lowest + WINDOW))
                last_number += len(new)
                pending.update(new)
                items = [sessions.RequestItem(request_number=number, next=request) for number in [*retries, *new]]
                if items:
                    batches.put(sessions.ExecuteRequest(session_id=session, lowest_pending=lowest, items=items))
                retries = []
                for item in next(responses).items:
                    if item.HasField("next"):
                        pending.remove(item.request_number)
                        ids.append(item.next.first)
                    elif item.problem.code in ("unavailable", "outcome-unknown"):
                        retries.append(item.request_number)
                    else:
                        raise Rejected(f"{item.problem.code}: {item.problem.detail}")
                if retries:
                    time.sleep(0.1)
        except (grpc.RpcError, StopIteration):
            attempt += 1  # Retry on the next member with the same request numbers.
            time.sleep(0.1)
        finally:
            batches.put(None)
    delete_session(session)
    return ids


def delete_session(session):
    try:
        call(session_stubs, "DeleteSession", sessions.DeleteSessionRequest(id=session), repeatable=True)
    except (Rejected, Unavailable, OutcomeUnknown):
        pass  # If this fails, the session expires later.


def main():
    print("one:", next_ids("orders")[0])
    block = next_ids("orders", count=10)
    print(f"ten: {block[0]} to {block[-1]}")
    print("by key:", next_ids("orders", key="order-4711")[0], "and again", next_ids("orders", key="order-4711")[0])
    ids = next_many("orders", int(sys.argv[1]) if len(sys.argv) > 1 else 1000)
    print(f"over a stream: {len(set(ids))} ids, {min(ids)} to {max(ids)}")
    try:
        next_ids("orders", count=2, key="order-4711")
    except Rejected as rejected:
        print("rejected:", rejected)


if __name__ == "__main__":
    try:
        main()
    except (Unavailable, OutcomeUnknown) as failure:
        sys.exit(f"{type(failure).__name__}: {failure}")
