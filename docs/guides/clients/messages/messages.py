"""Messages over Ordo in Python: published, published by key, read again, and read live."""
import os
import time

import grpc
from ordo.v1 import sequences_pb2 as ordo, topics_pb2 as topics, topics_pb2_grpc

MEMBERS = os.environ.get("ORDO_SERVER", "127.0.0.1:7410,127.0.0.1:7420,127.0.0.1:7430").split(",")
LIMIT_S = 10  # how long a publication goes on to further members
CALL_S = 8  # how long one member may take; it gives its own word after 5 s at most

stubs = [topics_pb2_grpc.TopicsStub(grpc.insecure_channel(member)) for member in MEMBERS]


def reason(error):
    return dict(error.trailing_metadata() or ()).get("ordo-reason")


def publish(topic, text, key):
    """Publishes under a key, and so may ask again until somebody answers: it counts once."""
    message = ordo.NewMessage(data=text.encode(), type="text/plain")
    request = topics.PublishRequest(topic=topic, publication=ordo.Publication(messages=[message]), key=key)
    until, attempt = time.monotonic() + LIMIT_S, 0
    while True:
        try:
            return stubs[attempt % len(stubs)].Publish(request, timeout=CALL_S).first
        except grpc.RpcError as error:
            if reason(error) not in (None, "unavailable", "outcome-unknown") or time.monotonic() > until:
                raise
        attempt += 1
        time.sleep(0.1)


def read(topic):
    """Every message once, in order, and then each new one. The cursor is the next offset and the topic's id, at whichever member."""
    cursor, attempt = topics.SubscribeRequest(topic=topic), 0
    while True:
        try:
            for frame in stubs[attempt % len(stubs)].Subscribe(cursor):
                for message in frame.messages:
                    yield message
                cursor.next, cursor.topic_id = frame.messages[-1].offset + 1, frame.topic_id
        except grpc.RpcError as error:
            if reason(error) not in (None, "unavailable", "outcome-unknown"):
                raise  # topic-not-found, or offset-out-of-range: then the metadata say where to go on.
        attempt += 1
        time.sleep(0.1)


print("published:", publish("rates", "EUR 1.08", "rate-1"))
print("by key:", publish("rates", "EUR 1.09", "rate-2"), "and again", publish("rates", "EUR 1.09", "rate-2"))
for message in read("rates"):
    print("read:", message.offset, message.data.decode())
    if message.offset == 2:
        publish("rates", "EUR 1.10", "rate-3")  # The reading goes on with it.
    elif message.offset == 3:
        break
