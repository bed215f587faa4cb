"""Publishes messages, retries with an idempotency key, reads the topic, and waits for a new message."""
import os
import time

import grpc
from ordo.v1 import topics_pb2 as topics, topics_pb2_grpc

MEMBERS = os.environ.get("ORDO_SERVER", "127.0.0.1:7410,127.0.0.1:7420,127.0.0.1:7430").split(",")
LIMIT_S = 10  # The time limit for retries.
CALL_S = 8  # The timeout of one attempt. A member responds within 5 s.

stubs = [topics_pb2_grpc.TopicServiceStub(grpc.insecure_channel(member)) for member in MEMBERS]


def error_code(error):
    return dict(error.trailing_metadata() or ()).get("ordo-error-code")


def publish(topic, text, key):
    """Publishes a message. The idempotency key makes it safe to retry until a member responds."""
    message = topics.NewMessage(data=text.encode(), content_type="text/plain")
    request = topics.PublishRequest(name=topic, messages=[message], idempotency_key=key)
    until, attempt = time.monotonic() + LIMIT_S, 0
    while True:
        try:
            return stubs[attempt % len(stubs)].Publish(request, timeout=CALL_S).first
        except grpc.RpcError as error:
            if error_code(error) not in (None, "unavailable", "outcome-unknown") or time.monotonic() > until:
                raise
        attempt += 1
        time.sleep(0.1)


def watch(topic):
    """Yields each message once, in order. The cursor (next offset and topic ID) is valid on every member."""
    cursor, attempt = topics.TopicStart(), 0
    while True:
        try:
            for page in stubs[attempt % len(stubs)].WatchTopic(topics.WatchTopicRequest(name=topic, start=cursor)):
                yield from page.messages
                cursor.offset, cursor.topic_id = page.next_offset, page.topic_id
        except grpc.RpcError as error:
            if error_code(error) not in (None, "unavailable", "outcome-unknown"):
                raise  # For offset-out-of-range, the error details contain the offset at which to resume.
        attempt += 1
        time.sleep(0.1)


print("published:", publish("rates", "EUR 1.08", "rate-1"))
print("by key:", publish("rates", "EUR 1.09", "rate-2"), "and again", publish("rates", "EUR 1.09", "rate-2"))
for message in watch("rates"):
    print("read:", message.offset, message.data.decode())
    if message.offset == 2:
        publish("rates", "EUR 1.10", "rate-3")  # The loop receives this message next.
    elif message.offset == 3:
        break
